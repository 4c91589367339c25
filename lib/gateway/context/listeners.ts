import { CellError, errorCode, formatAddress, toCellError } from "../../base/mod.ts";
import type { GatewaySettings, ListenAddress } from "../../host/home/mod.ts";

/** The listeners of a gateway, by their keys in `[gateway]`. */
export type ListenerName = "http" | "consul" | "dns";

/** A listener that is open. */
export interface Listener {
  /** The port that it got. */
  readonly port: number;
  /** Ends within a bound of its own. */
  close(): Promise<void> | void;
}

/** Opens and closes the listeners of a gateway, and knows their addresses. */
export class Listeners {
  /** For the operator; each is in the log, too. */
  readonly warnings: string[] = [];
  readonly #open = new Map<ListenerName, { address: ListenAddress; listener: Listener }>();

  constructor(private readonly settings: GatewaySettings, private readonly log: (line: string) => void) {}

  /** Calls `listen` unless the listener is off. If it throws, that is a warning, and the other listeners serve. */
  async open(name: ListenerName, listen: (address: ListenAddress) => Listener | Promise<Listener>): Promise<void> {
    const wanted = this.settings[name];
    if (wanted === false) return;
    try {
      const listener = await listen(wanted);
      const address = { host: wanted.host, port: listener.port };
      this.#open.set(name, { address, listener });
      this.log(`${name}: ${name === "dns" ? "" : "http://"}${formatAddress(address.host, address.port)}`);
      if (!isLoopback(address.host)) this.#warn(exposure(name, address));
    } catch (error) {
      const why = errorCode(error) === "EADDRINUSE" ? "the port is taken" : toCellError(error).message;
      this.#warn(
        `${name} is off: listening at ${
          formatAddress(wanted.host, wanted.port)
        }: ${why}. Choose another address with --${name}, or in [gateway] of node.toml.`,
      );
    }
  }

  /** The address of a listener with its real port; undefined unless it is open. */
  addressOf(name: ListenerName): ListenAddress | undefined {
    return this.#open.get(name)?.address;
  }

  /** Throws FAILED_PRECONDITION if no listener is open. */
  assertAny(): void {
    if (this.#open.size > 0) return;
    const why = this.warnings.length === 0 ? "http, consul and dns are all false" : "no listener could be opened";
    throw new CellError("FAILED_PRECONDITION", `starting the gateway: ${why}`);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open.values()].map(({ listener }) => listener.close()));
    this.#open.clear();
  }

  #warn(text: string): void {
    this.warnings.push(text);
    this.log(`warn: ${text}`);
  }
}

/** Whether only this machine reaches an IP address. */
export function isLoopback(host: string): boolean {
  return host === "::1" || host.startsWith("127.");
}

function exposure(name: ListenerName, address: ListenAddress): string {
  const open = `${name} at ${formatAddress(address.host, address.port)} is open to other machines`;
  return name === "dns"
    ? `${open}. DNS has no tokens: they all can look up services and nodes.`
    : `${open} and has no TLS. Requests need a token (cell gateway token create), and tokens travel in clear unless a proxy with TLS is in front.`;
}
