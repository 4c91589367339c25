import { holdsWithin, SECOND, succeeds, toCellError } from "../../base/mod.ts";
import { processEntry } from "../../host/sys/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { ServiceEvents } from "../../schema/mod.ts";
import { type Delivery, type EventCore, INTERRUPTED, type Outcome, type Party, plainOutcome } from "../core/mod.ts";
import { InstanceConnection } from "./instance_connection.ts";
import { type InstanceSupervisor, PoisonEventGuard } from "./poison_event_guard.ts";

/** An instance that could not be reached is tried again after this time. */
const REDIAL_MS = SECOND / 2;

/** A local release that declares events, or a `cell run` process. */
export interface LocalParty {
  readonly party: Party;
  readonly events: ServiceEvents;
  /** The fraction of the shards that this release gets as a canary; null if it is not a canary. */
  readonly share: number | null;
  /** The instances of this release or process that are ready for calls. */
  readonly instances: readonly { readonly name: string; readonly pid: number; readonly cpuShare: number }[];
}

interface TrackedInstance {
  readonly name: string;
  readonly pid: number;
  readonly party: Party;
  /** The connection; undefined while it is being opened. */
  client: InstanceConnection | undefined;
  /** Whether the agent has asked the process to stop. */
  isDismissed: boolean;
}

/** The dependencies of `HandlerConnectionPool`. */
export interface HandlerConnectionPoolOptions {
  /** Runs `action` on the `EventCore`, and then schedules its `advance`. */
  tell(action: (core: EventCore) => void): void;
  /** Called when a connection opens or closes. The owner must then call `follow` again. */
  onChange(): void;
  readonly supervisor: InstanceSupervisor;
}

/**
 * Keeps a connection to each local instance that has handlers. An instance receives events exactly while it is
 * connected.
 */
export class HandlerConnectionPool {
  /** The tracked instances, keyed by name and pid. */
  readonly #connections = new Map<string, TrackedInstance>();
  /** The connections that are registered with the core, by instance name. */
  readonly #taking = new Map<string, TrackedInstance>();
  readonly #guard: PoisonEventGuard;
  #isClosed = false;

  constructor(private readonly options: HandlerConnectionPoolOptions) {
    this.#guard = new PoisonEventGuard(options.supervisor);
  }

  /**
   * The event declarations of the connected instances, including draining ones. Other nodes must know of an instance
   * until its last event is done.
   */
  get parties(): Party[] {
    return [...this.#connections.values()].flatMap(({ party, client }) => (client === undefined ? [] : [party]));
  }

  /**
   * Updates the connections to match the instances of `parties`. `drainingPids` are the processes that the agent has
   * asked to stop.
   */
  follow(parties: readonly LocalParty[], drainingPids: readonly number[]): void {
    for (const connection of this.#connections.values()) {
      connection.isDismissed ||= drainingPids.includes(connection.pid);
    }
    const wanted = new Set<TrackedInstance>();
    for (const { party, events, share, instances } of parties) {
      if (Object.keys(events.handles).length === 0) continue;
      for (const { name, pid, cpuShare } of instances) {
        const connection = this.#connections.get(`${name} ${pid}`) ?? this.#connect(name, pid, party, events);
        const { client } = connection;
        if (client === undefined || client.isDraining) continue;
        const before = this.#taking.get(name);
        if (before !== undefined && before !== connection) this.#retire(before);
        wanted.add(connection);
        this.#taking.set(name, connection);
        this.options.tell((core) => core.putInstance({ name, handlers: client.limits, share, cpuShare }));
      }
    }
    for (const connection of this.#taking.values()) if (!wanted.has(connection)) this.#retire(connection);
  }

  pidOf(instance: string): number | undefined {
    return this.#taking.get(instance)?.pid;
  }

  async deliver(delivery: Delivery): Promise<Outcome> {
    const connection = this.#taking.get(delivery.instance);
    if (connection?.client === undefined) return plainOutcome("returned");
    const { outcome, stuckMs } = await connection.client.deliver(delivery);
    if (this.#isClosed) return outcome;
    const isInterrupted = connection.isDismissed && mayFollowFromEnd(outcome);
    if (stuckMs !== undefined) this.#guard.onStuck(connection, delivery, stuckMs);
    // The call has ended before its handler. The next attempt would run beside that handler until the process ends.
    const stillRuns = outcome.result === "crashed"
      ? isInterrupted
      : outcome.result === "failed" && stuckMs !== undefined;
    if (stillRuns) {
      await holdsWithin(Infinity, () => this.#isClosed || hasEnded(connection.pid));
    }
    if (isInterrupted) return INTERRUPTED;
    this.#guard.onOutcome(connection, delivery, outcome);
    return outcome;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#connections.values()].map(({ client }) => client?.close()));
  }

  #connect(name: string, pid: number, party: Party, events: ServiceEvents): TrackedInstance {
    const connection: TrackedInstance = { name, pid, party, client: undefined, isDismissed: false };
    this.#connections.set(`${name} ${pid}`, connection);
    void outsideCalls(() => this.#hold(connection, events)).then(() => {
      this.#connections.delete(`${name} ${pid}`);
      this.options.onChange();
    });
    return connection;
  }

  /** Runs one connection until it ends. Resolves when the pool may reconnect. */
  async #hold(connection: TrackedInstance, events: ServiceEvents): Promise<void> {
    const { name, party } = connection;
    try {
      const client = connection.client = await InstanceConnection.open(
        name,
        party.service,
        events,
        () => this.#retire(connection),
      );
      if (this.#isClosed) return await client.close();
      this.options.onChange();
      await client.closed;
      this.#retire(connection);
    } catch (thrown) {
      // UNAVAILABLE means that the instance has ended, which the supervisor already logs.
      const { code, message } = toCellError(thrown);
      if (code !== "UNAVAILABLE") this.options.supervisor.log(`warn: connecting to ${name} for its events: ${message}`);
      await Bun.sleep(REDIAL_MS);
    }
  }

  #retire(connection: TrackedInstance): void {
    if (this.#taking.get(connection.name) !== connection) return;
    this.#taking.delete(connection.name);
    this.options.tell((core) => core.removeInstance(connection.name));
  }
}

/**
 * Whether stopping the process may have caused an outcome. That includes handler errors, because a stopping process
 * closes its resources, but not timeouts.
 */
function mayFollowFromEnd({ result, code }: Outcome): boolean {
  return result === "crashed" || (result === "failed" && code !== "DEADLINE_EXCEEDED");
}

/** A worker that an earlier agent has started stays a zombie on a machine whose first process waits for no orphans. */
function hasEnded(pid: number): boolean {
  return !succeeds(() => process.kill(pid, 0)) || processEntry(pid)?.isZombie === true;
}
