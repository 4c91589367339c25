import { CellError, errorCode, formatAddress, SECOND, toCellError } from "../../base/mod.ts";
import type { GatewaySettings, ListenAddress } from "../../host/home/mod.ts";

/** A listener that could not be opened is tried again this often. */
const RETRY_MS = 2 * SECOND;

/** The listeners of a gateway, by their keys in `[gateway]`. */
export type ListenerName = "http" | "consul" | "dns" | "public_http" | "public_https";

/** A listener that is open. */
export interface Listener {
  /** The port that it got. */
  readonly port: number;
  /** Ends within a bound of its own. */
  close(): Promise<void> | void;
}

/** Opens and closes the listeners of a gateway, and knows their addresses. */
export class Listeners {
  readonly #warnings = new Map<ListenerName, string>();
  readonly #open = new Map<ListenerName, { address: ListenAddress; listener: Listener }>();
  #isClosed = false;

  constructor(private readonly settings: GatewaySettings, private readonly log: (line: string) => void) {}

  /** For the operator; each is in the log, too. */
  get warnings(): string[] {
    return [...this.#warnings.values()];
  }

  /**
   * Calls `listen` unless the listener is off. If it throws, that is a warning, and the other listeners serve. It is called
   * again until it succeeds: after a boot an address may come later than the gateway, and a port may become free.
   */
  async open(name: ListenerName, listen: (address: ListenAddress) => Listener | Promise<Listener>): Promise<void> {
    const wanted = wantedAddress(name, this.settings);
    if (wanted === false || this.#isClosed) return;
    try {
      const listener = await listen(wanted);
      if (this.#isClosed) return await listener.close();
      const address = { host: wanted.host, port: listener.port };
      this.#open.set(name, { address, listener });
      this.log(
        `${name}: ${name === "dns" ? "" : name === "public_https" ? "https://" : "http://"}${
          formatAddress(address.host, address.port)
        }`,
      );
      if (isLoopback(address.host) || name.startsWith("public_")) this.#warnings.delete(name);
      else this.#warn(name, exposure(name, address));
    } catch (error) {
      const why = errorCode(error) === "EADDRINUSE" ? "the port is taken" : toCellError(error).message;
      this.#warn(
        name,
        `${name} is off: listening at ${
          formatAddress(wanted.host, wanted.port)
        }: ${why}. The gateway keeps trying. Choose another address with --${
          name.replace("_", "-")
        }, or in [gateway] of node.toml.`,
      );
      setTimeout(() => void this.open(name, listen), RETRY_MS).unref();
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
    this.#isClosed = true;
    await Promise.all([...this.#open.values()].map(({ listener }) => listener.close()));
    this.#open.clear();
  }

  #warn(name: ListenerName, text: string): void {
    if (this.#warnings.get(name) === text) return;
    this.#warnings.set(name, text);
    this.log(`warn: ${text}`);
  }
}

/** Whether only this machine reaches an IP address. */
export function isLoopback(host: string): boolean {
  return host === "::1" || host.startsWith("127.");
}

function wantedAddress(name: ListenerName, settings: GatewaySettings): ListenAddress | false {
  if (name === "public_http") return settings.isPublic && settings.publicHttp;
  return name === "public_https" ? settings.isPublic && settings.publicHttps : settings[name];
}

function exposure(name: ListenerName, address: ListenAddress): string {
  const open = `${name} at ${formatAddress(address.host, address.port)} is open to other machines`;
  return name === "dns"
    ? `${open}. DNS has no tokens: they all can look up services and nodes.`
    : `${open} and has no TLS. Requests need a token (cell gateway token create), and tokens travel in clear unless a proxy with TLS is in front.`;
}
