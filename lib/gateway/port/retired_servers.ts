import { MS, SECOND } from "../../base/mod.ts";
import { isStillOpen, type OwnSocket } from "../../host/sys/tcp_listeners/mod.ts";

const SWEEP_MS = 5 * SECOND;
const POLL_MS = 20 * MS;

type Server = Pick<Bun.Server<unknown>, "stop">;

/**
 * Holds the HTTP servers that no longer accept connections. Each is stopped, which frees its certificates, when its
 * last connection has ended.
 */
export class RetiredServers {
  /** The connections of each server, as the kernel lists them, since the runtime does not count them. */
  readonly #connections = new Map<Server, OwnSocket[]>();
  /** Servers that were told to stop, and still answer requests. */
  readonly #stopping = new Set<Server>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  /**
   * Retires a server. `connections` are all of the port's; those that belong to no earlier server are assigned to this
   * one.
   */
  add(server: Server, connections: readonly OwnSocket[]): void {
    const earlier = new Set([...this.#connections.values()].flat().map(({ inode }) => inode));
    this.#connections.set(server, connections.filter(({ inode }) => !earlier.has(inode)));
    this.#sweep();
  }

  /** Resolves when all connections have ended, or after `timeoutMs`. */
  async untilUnused(timeoutMs: number): Promise<void> {
    for (let leftMs = timeoutMs; leftMs > 0 && this.#connections.size + this.#stopping.size > 0;) {
      const beganMs = performance.now();
      await Bun.sleep(POLL_MS);
      // Do not count a pause of the machine, in which no client could disconnect.
      leftMs -= Math.min(performance.now() - beganMs, 5 * POLL_MS);
      this.#sweep();
    }
  }

  /** Closes idle connections, and sends GOAWAY on HTTP/2. Other connections close after their answer, or at `timeUp`. */
  async drain(timeUp: Promise<void>): Promise<void> {
    for (const server of this.#connections.keys()) this.#stop(server);
    await Promise.race([this.untilUnused(Infinity), timeUp]);
    for (const server of new Set([...this.#connections.keys(), ...this.#stopping])) void server.stop(true);
    this.#connections.clear();
    this.#stopping.clear();
  }

  #sweep(): void {
    for (const [server, connections] of this.#connections) {
      connections.length = connections.findLastIndex(isStillOpen) + 1;
      if (connections.length > 0) continue;
      this.#connections.delete(server);
      this.#stop(server);
    }
    clearTimeout(this.#timer);
    if (this.#connections.size > 0) this.#timer = setTimeout(() => this.#sweep(), SWEEP_MS).unref();
  }

  #stop(server: Server): void {
    if (this.#stopping.has(server)) return;
    this.#stopping.add(server);
    void server.stop().then(() => this.#stopping.delete(server));
  }
}
