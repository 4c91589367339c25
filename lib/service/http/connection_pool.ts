import { outsideCalls } from "../../rpc/mod.ts";
import { Connection, type ProgramAddress } from "./connection.ts";

/**
 * An idle connection is not reused after this time. Servers close theirs after a second or more, which could race with
 * a request.
 */
const IDLE_MS_MAX = 500;
/** A connect on loopback ends at once, unless the program's backlog is full. After this time it counts as dropped. */
const DIAL_STALL_MS = 10;
/**
 * A connect that completes within this time was not dropped, since the kernel retransmits only after a second. This
 * process was just busy.
 */
const DIAL_REPEAT_MS = 900;
/**
 * The delay after a dropped connect before one more is tried, in case the program has accepted the others and is only
 * slow. It halves with each try.
 */
const PROBE_MS = 32;
/** The maximum number of dropped connects that the kernel may still be retransmitting. */
const DIALS_MAX = 64;

/** A request that needs a connection. */
export interface ConnectionWaiter {
  onConnection(connection: Connection): void;
  onRefused(error: Error): void;
}

/**
 * The keep-alive connections to one program.
 *
 * Some servers have a backlog of five connections, and a connect beyond it takes a second or more. So the pool connects one at a
 * time. When a connect is dropped, the number of connections without an answer is taken for the size of the backlog, and further
 * requests wait here, in order.
 */
export class ConnectionPool {
  /** The idle connections, newest last. */
  #idle: Connection[] = [];
  readonly #waiters = new Set<ConnectionWaiter>();
  #unanswered = 0;
  #backlog = Infinity;
  #dials = 0;
  #isDialing = false;
  #isClosed = false;
  #probeMs = PROBE_MS;
  #probeTimer: Timer | undefined;
  #sweepTimer: Timer | undefined;

  constructor(private readonly address: ProgramAddress) {}

  /** Gives `waiter` a connection, now or later. */
  acquire(waiter: ConnectionWaiter): void {
    const oldestMs = performance.now() - IDLE_MS_MAX;
    for (let idle = this.#idle.pop(); idle !== undefined; idle = this.#idle.pop()) {
      if (!idle.isClosed && idle.idleSinceMs > oldestMs) return waiter.onConnection(idle);
      idle.close();
    }
    this.#waiters.add(waiter);
    this.#dialIfNeeded();
  }

  /** Removes a waiter that no longer needs a connection. */
  withdraw(waiter: ConnectionWaiter): void {
    this.#waiters.delete(waiter);
  }

  /** Takes back a connection that can carry another request. */
  release(connection: Connection): void {
    connection.user = undefined;
    connection.setPaused(false);
    if (this.#isClosed || connection.isClosed) return connection.close();
    if (this.#waiters.size > 0) return this.#nextWaiter()!.onConnection(connection);
    connection.idleSinceMs = performance.now();
    this.#idle.push(connection);
    this.#sweepTimer ??= setTimeout(() => this.#sweep(), IDLE_MS_MAX).unref();
  }

  /** Closes the idle connections, and the others when they are released. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#sweepTimer);
    for (const connection of this.#idle.splice(0)) connection.close();
  }

  #nextWaiter(): ConnectionWaiter | undefined {
    const [waiter] = this.#waiters;
    this.#waiters.delete(waiter!);
    return waiter;
  }

  #dialIfNeeded(): void {
    if (this.#waiters.size === 0 || this.#isDialing || this.#dials >= DIALS_MAX) return;
    if (this.#unanswered < this.#backlog) return void outsideCalls(() => this.#dial());
    this.#probeTimer ??= setTimeout(() => {
      this.#probeTimer = undefined;
      this.#probeMs /= 2;
      this.#backlog = Math.max(this.#backlog, this.#unanswered) + 1;
      this.#dialIfNeeded();
    }, Math.ceil(this.#probeMs));
  }

  async #dial(): Promise<void> {
    const startedMs = performance.now();
    let isStalled = false;
    const timer = setTimeout(() => {
      isStalled = true;
      this.#probeMs = PROBE_MS;
      this.#isDialing = false;
      this.#backlog = Math.max(0, this.#unanswered - 1);
      this.#dialIfNeeded();
    }, DIAL_STALL_MS);
    this.#isDialing = true;
    this.#dials++;
    const outcome = await Connection.open(this.address, () => this.#onAnswered()).catch((error: Error) => error);
    clearTimeout(timer);
    this.#dials--;
    if (!isStalled) this.#isDialing = false;
    else if (performance.now() - startedMs < DIAL_REPEAT_MS) this.#backlog = Infinity;
    const waiter = this.#nextWaiter();
    if (outcome instanceof Connection) {
      this.#unanswered++;
      // Close a new connection that no request needs. A single-threaded server would wait for a request on it, and
      // serve no other client.
      if (waiter === undefined) outcome.close();
      else waiter.onConnection(outcome);
    } else waiter?.onRefused(outcome);
    this.#dialIfNeeded();
  }

  #onAnswered(): void {
    this.#unanswered--;
    this.#dialIfNeeded();
  }

  #sweep(): void {
    const oldestMs = performance.now() - IDLE_MS_MAX;
    for (const connection of this.#idle) if (connection.idleSinceMs <= oldestMs) connection.close();
    this.#idle = this.#idle.filter(({ isClosed }) => !isClosed);
    this.#sweepTimer = this.#idle.length === 0 ? undefined : setTimeout(() => this.#sweep(), IDLE_MS_MAX).unref();
  }
}
