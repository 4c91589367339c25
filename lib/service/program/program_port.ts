import { CellError, errorCode, formatAddress, isLoopback } from "../../base/mod.ts";
import { type ProcessTree, socketsOf, type TcpListener, tcpListeners } from "../../host/sys/mod.ts";
import type { Container } from "../../image/container/mod.ts";

/** The address at which a program is asked to listen. */
export const HOST = "127.0.0.1";
const EVERY_HOST = "0.0.0.0";

/** A program's assigned port, and checks of where it really listens. The checks work only on Linux. */
export class ProgramPort {
  readonly port: number;
  /** The address to which Cell connects. */
  readonly host: string;
  /** The value of `$HOST`. */
  readonly listenHost: string;
  /** The listeners that this process had before the program started. */
  readonly #earlier: ReadonlySet<string>;

  /** Finds a free port. `hasChild` is false if the program is this process. Throws FAILED_PRECONDITION without a network. */
  constructor(
    private readonly tree: ProcessTree,
    private readonly hasChild: boolean,
    private readonly container?: Pick<Container, "host" | "port">,
    /** A port that `[cell.ports]` names, in place of a free one. */
    private readonly fixed?: number,
  ) {
    this.port = fixed ?? container?.port ?? freePort();
    this.host = container?.host ?? HOST;
    this.listenHost = container === undefined ? HOST : EVERY_HOST;
    this.#earlier = new Set(socketsOf(tree.pids()[0]!));
  }

  /**
   * Whether a process other than the service's own listens on the program's port. False if that cannot be determined,
   * because one of the service's processes hides its open files.
   */
  isTaken(): boolean {
    if (this.container !== undefined) return false;
    const there = tcpListeners().filter((one) => this.#isReached(one));
    const own = new Set(this.tree.pids().flatMap(socketsOf));
    return there.some(({ inode }) => !own.has(inode)) && !this.tree.hasHiddenFiles();
  }

  /**
   * Describes the problem if the program does not listen on its port. Undefined if it does, or if that cannot be
   * determined.
   */
  mistake(): string | undefined {
    if (process.platform !== "linux") return undefined;
    const own = this.#listeners().filter(({ inode }) => !this.#earlier.has(inode));
    if (own.some((one) => this.#isReached(one))) return undefined;
    const address = formatAddress(this.listenHost, this.port);
    const wanted = (this.fixed ?? this.container?.port) === undefined ? `$PORT (${address})` : address;
    if (own.length === 0) return this.tree.hasHiddenFiles() ? undefined : `it does not listen at ${wanted}`;
    const places = new Set(own.map((one) => one.port === this.port ? addressOf(one) : `port ${one.port}`));
    return `it listens at ${[...places].join(" and ")}, and not at ${wanted}. ${this.#advice()}`;
  }

  /**
   * Returns the non-loopback addresses at which the program listens. Excludes the worker's own listener for calls from
   * other nodes.
   */
  exposed(): string[] {
    const ofRoot = new Set(socketsOf(this.tree.pids()[0]!));
    return this.#listeners()
      .filter(({ host, port, inode }) => !isLoopback(host) && (port === this.port || !ofRoot.has(inode)))
      .map(addressOf);
  }

  #advice(): string {
    if (this.fixed !== undefined) return "Correct its own settings, or [cell.ports]";
    if (this.container === undefined) {
      return `Have it read HOST and PORT${this.hasChild ? ", or write {host} and {port} in its command" : ""}`;
    }
    return `An image has to listen at ${EVERY_HOST}. Write its port as port below [cell.http] or [cell.tcp]`;
  }

  #isReached({ host, port }: TcpListener): boolean {
    const isOwnHost = host === this.host || (this.host === HOST && host === "::ffff:7f00:1");
    return port === this.port && (isOwnHost || host === EVERY_HOST || host === "::");
  }

  #listeners(): TcpListener[] {
    const own = new Set(this.tree.pids().flatMap(socketsOf));
    return tcpListeners().filter(({ inode }) => own.has(inode));
  }
}

function freePort(): number {
  try {
    using listener = Bun.listen({ hostname: HOST, port: 0, socket: { data() {} } });
    return listener.port;
  } catch (error) {
    throwWithoutPort(error);
  }
}

/** Explains why this process could not listen at a port of the system's choice. */
export function throwWithoutPort(error: unknown): never {
  const code = errorCode(error);
  const advice = code === "EACCES" ? '. Under Landlock, TCP needs [cell.capsid] network = "all"' : "";
  throw new CellError("FAILED_PRECONDITION", `it cannot have a port at ${HOST}: ${code}${advice}`);
}

function addressOf({ host, port }: TcpListener): string {
  return formatAddress(host, port);
}
