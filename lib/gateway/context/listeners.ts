import {
  answerWithin,
  CellError,
  errorCode,
  formatAddress,
  isLoopback,
  MS,
  Notifier,
  SECOND,
  toCellError,
} from "../../base/mod.ts";
import type { GatewaySettings, ListenAddress } from "../../host/home/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { type ListenerName, wantedListeners } from "../settings/mod.ts";
import { lowPortAdvice } from "./low_port_advice.ts";

/** A listener that could not be opened is tried again this often. */
const RETRY_MS = 2 * SECOND;
/**
 * The interval at which a new gateway retries opening its ports while the gateway that it replaces stops. The old
 * gateway frees its ports before it drains.
 */
const TAKEOVER_RETRY_MS = 50 * MS;
const UNPRIVILEGED_PORT_MIN = 1024;

/** A listener that is open. */
export interface Listener {
  /** The bound port. */
  readonly port: number;
  /** Called before the gateway begins to stop. Must enforce its own timeout. */
  stopAccepting?(): Promise<void>;
  /** Frees the port at once, and resolves when the connections have ended. Closes them when `timeUp` resolves. */
  close(timeUp: Promise<void>): Promise<void> | void;
}

/** Listeners that open and close while the gateway runs. */
export interface ListenerGroup extends Omit<Listener, "port"> {
  /** The open ports. */
  readonly ports: readonly number[];
  readonly findings: readonly KnownFinding[];
}

/** Opens and closes the listeners of a gateway, and knows their addresses. */
export class Listeners {
  /** The ports of `[cell.ports]`, on a public node. They stop together with the other listeners. */
  tcp: ListenerGroup | undefined;
  /** The server of the delegated name, on a public node. */
  nameServer: (Pick<ListenerGroup, "findings" | "close"> & { leaveAnswers(): Promise<void> }) | undefined;
  /** Notifies when a listener has opened, or `tcp` has changed. */
  readonly opened: Notifier = new Notifier();
  readonly #warnings = new Map<ListenerName, string>();
  readonly #open = new Map<ListenerName, { address: ListenAddress; listener: Listener }>();
  /**
   * Retries for the listeners that failed to open while the previous gateway process was running, and probably held
   * their ports.
   */
  readonly #postponed: (() => Promise<void>)[] = [];
  #isClosed = false;

  constructor(
    private readonly settings: GatewaySettings,
    private readonly log: (line: string) => void,
    /** See `RoleHost.endPredecessor`. Undefined when no old gateway runs. */
    private endPredecessor?: (() => Promise<void>) | undefined,
  ) {}

  /** The listeners' warnings for the operator. Each is also logged. */
  get warnings(): string[] {
    return [...this.#warnings.values()];
  }

  /** The listeners that could not be opened. One without TLS is the operator's choice, and so only a warning. */
  get findings(): KnownFinding[] {
    return [...this.#warnings].filter(([name]) => !this.#isClosed && !this.#open.has(name))
      .map(([subject, text]): KnownFinding => ({ code: "listener-closed", subject, text })).concat(
        this.tcp?.findings ?? [],
        this.nameServer?.findings ?? [],
      );
  }

  /** Whether the gateway that this one replaces may still have its ports. */
  get hasPredecessor(): boolean {
    return this.endPredecessor !== undefined;
  }

  /**
   * Calls `listen` unless the listener is off. A failure becomes a warning, and is retried until it succeeds, because
   * an address may appear late after a boot and a port may become free.
   */
  async open(name: ListenerName, listen: (address: ListenAddress) => Listener | Promise<Listener>): Promise<void> {
    const wanted = wantedListeners(this.settings).get(name);
    if (wanted === undefined || this.#isClosed) return;
    try {
      const listener = await listen(wanted);
      if (this.#isClosed) return await listener.close(Promise.resolve());
      const address = { host: wanted.host, port: listener.port };
      this.#open.set(name, { address, listener });
      this.opened.notify();
      const scheme = name === "dns" ? "" : name === "public_https" ? "https://" : "http://";
      this.log(`${name}: ${scheme}${formatAddress(address.host, address.port)}`);
      if (isLoopback(address.host) || name.startsWith("public_")) this.#warnings.delete(name);
      else this.#warn(name, exposure(name, address));
    } catch (error) {
      if (this.endPredecessor !== undefined) return void this.#postponed.push(() => this.open(name, listen));
      this.#warn(name, failure(name, wanted, error));
      setTimeout(() => void this.open(name, listen), RETRY_MS).unref();
    }
  }

  /** Ends the old gateway, if one runs, and opens each of its ports as soon as it is free. */
  async takeOver(): Promise<void> {
    const ended = this.endPredecessor?.().then(() => true);
    while (ended !== undefined && this.endPredecessor !== undefined) {
      if (await answerWithin(ended, TAKEOVER_RETRY_MS)) this.endPredecessor = undefined;
      for (const attempt of this.#postponed.splice(0)) await attempt();
    }
  }

  /** The address of a listener with its real port; undefined unless it is open. */
  addressOf(name: ListenerName): ListenAddress | undefined {
    return this.#open.get(name)?.address;
  }

  /** Throws FAILED_PRECONDITION if no listener is open. */
  assertAny(): void {
    if (this.#open.size > 0) return;
    throw new CellError("FAILED_PRECONDITION", "starting the gateway: no listener could be opened");
  }

  /** Moves the clients of the public ports to the next gateway, while this one still answers all requests. */
  async stopAccepting(): Promise<void> {
    await this.nameServer?.leaveAnswers();
    this.#isClosed = true;
    await Promise.all(this.#all().map((listener) => listener.stopAccepting?.()));
  }

  /** See `Listener.close`. */
  async close(timeUp: Promise<void>): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#all().map((listener) => listener.close(timeUp)));
    this.#open.clear();
  }

  #all(): Omit<Listener, "port">[] {
    return [...this.#open.values().map(({ listener }) => listener), this.tcp, this.nameServer]
      .filter((listener) => listener !== undefined);
  }

  #warn(name: ListenerName, text: string): void {
    if (this.#warnings.get(name) === text) return;
    this.#warnings.set(name, text);
    this.log(`warn: ${text}`);
  }
}

/** Explains an error of listening, if its cause is that the port is below 1024. */
export function lowPortProblem(port: number, error: unknown): string | undefined {
  if (errorCode(error) !== "EACCES" || port >= UNPRIVILEGED_PORT_MIN || process.platform !== "linux") return undefined;
  const advice = lowPortAdvice(port, textIfReadable("/proc/self/cgroup") ?? "");
  return `this user may not open ports below ${UNPRIVILEGED_PORT_MIN}. ${advice}`;
}

function failure(name: ListenerName, { host, port }: ListenAddress, error: unknown): string {
  const off = `${name} is off: listening at ${formatAddress(host, port)}`;
  const elsewhere = `another address with --${name.replace("_", "-")}, or in [gateway] of node.toml.`;
  const forbidden = lowPortProblem(port, error);
  if (forbidden !== undefined) return `${off}: ${forbidden} Or choose ${elsewhere}`;
  const why = errorCode(error) === "EADDRINUSE" ? "the port is taken" : toCellError(error).message;
  return `${off}: ${why}. The gateway keeps trying. Choose ${elsewhere}`;
}

function exposure(name: ListenerName, address: ListenAddress): string {
  const open = `${name} at ${formatAddress(address.host, address.port)} is open to other machines`;
  return name === "dns"
    ? `${open}. DNS has no tokens: they all can look up services and nodes.`
    : `${open} and has no TLS. Requests need a token (cell gateway token create), and tokens travel in clear unless a proxy with TLS is in front.`;
}
