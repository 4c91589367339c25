import { answerWithin, type CellError, MS, notStartedError, SECOND, toCellError } from "../../../base/mod.ts";
import { notStarted } from "../../call_conventions/mod.ts";
import type { RpcClient } from "../../client/mod.ts";
import { bandOf, rankOf } from "../core/mod.ts";
import type { Endpoint } from "../service_directory.ts";
import { type FailedAttempt, withFailedAttempts } from "../errors/failed_attempts.ts";
import type { Greeted, PooledConnection } from "./connection.ts";
import { dialStaggered } from "./staggered_dial.ts";
import type { Clock } from "./traffic_stats.ts";
import { UnreachableInstances } from "./unreachable_instances.ts";

/** If an instance has not been reached after this time, the next one is dialed in parallel. */
export const DIAL_STAGGER_MS = 500 * MS;
/** The maximum number of instances that a call dials before it waits. */
export const DIALS_MAX = 8;
/** The timeout for the hello of an additional instance. An instance that misses it gets no calls. */
const READY_MS_MAX = 1 * SECOND;
/**
 * The amount added to an unreachable instance's sort key. It exceeds twice the greatest distance, so such instances are
 * dialed last.
 */
const UNREACHABLE_KEY = 16;

/** The settings and dependencies of a `Connector`. */
export interface ConnectorOptions {
  readonly service: string;
  readonly clock: Clock;
  /** See `SubsetOptions.seed`. */
  readonly seed: number;
  /** Makes the client of an instance. */
  readonly connect: (endpoint: Endpoint) => Promise<RpcClient>;
  /** Adds an instance to the pool once it has answered `hello`. */
  readonly adopt: (endpoint: Endpoint, greeted: Greeted) => PooledConnection;
}

/** Makes a pool's connections: one at a time to each instance, shared by all callers that need it. */
export class Connector {
  isClosed = false;
  readonly unreachable = new UnreachableInstances();
  readonly #dialing = new Map<string, Promise<PooledConnection>>();
  /** The clients that are waiting for their instance's hello. */
  readonly #greeting = new Map<string, RpcClient>();

  constructor(private readonly options: ConnectorOptions) {}

  /** The instances that are being connected to. */
  get dialing(): string[] {
    return [...this.#dialing.keys()];
  }

  /**
   * Connects to the best of `candidates` that answers quickly; there must be at least one. If none is reached, the
   * error lists each with its reason.
   */
  async reachAny(candidates: readonly Endpoint[]): Promise<PooledConnection> {
    const ordered = this.#inOrder(candidates).slice(0, DIALS_MAX);
    const failedAttempts: FailedAttempt[] = [];
    const reach = (endpoint: Endpoint): Promise<PooledConnection> =>
      this.#dial(endpoint, "call").catch((thrown: unknown) => {
        failedAttempts.push({ instance: endpoint.name ?? endpoint.id, error: toCellError(thrown) });
        throw thrown;
      });
    const connection = await dialStaggered(ordered, reach, DIAL_STAGGER_MS).catch((thrown: unknown) => {
      throw withFailedAttempts(toCellError(thrown), failedAttempts);
    });
    this.giveUp(ordered.map(({ id }) => id));
    return connection;
  }

  /**
   * Connects to a call's preferred instance. If that fails or takes long, returns undefined and marks the instance as
   * unreachable.
   */
  async reachIfSoon(endpoint: Endpoint, withinMs: number = DIAL_STAGGER_MS): Promise<PooledConnection | undefined> {
    const connection = await answerWithin(this.#dial(endpoint, "spread"), withinMs).catch(() => undefined);
    const nowMs = this.options.clock.now();
    if (connection === undefined && !this.unreachable.has(endpoint.id, nowMs)) this.unreachable.add(endpoint.id, nowMs);
    return connection;
  }

  /** Connects to an instance in the background. A failure is ignored, because the next listing tries again. */
  spreadTo(endpoint: Endpoint): void {
    this.#dial(endpoint, "spread").catch(() => {});
  }

  /** Stops waiting for the hello of these instances, so that a hung instance does not keep this process alive. */
  giveUp(ids: readonly string[]): void {
    for (const id of ids) void this.#greeting.get(id)?.close();
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.all([...this.#greeting.values()].map((client) => client.close()));
  }

  /** Throws FAILED_PRECONDITION after `close`. */
  refuseIfClosed(): void {
    if (!this.isClosed) return;
    throw notStartedError("FAILED_PRECONDITION", `calling ${this.options.service}: this client is closed`);
  }

  /**
   * Sorts endpoints by distance, with unreachable, unhealthy and silent ones last. At equal distance, an endpoint that
   * is already being dialed comes first, and then the order of this caller's subset applies: lowest round-trip
   * estimates first.
   */
  #inOrder(endpoints: readonly Endpoint[]): Endpoint[] {
    const { clock, seed } = this.options;
    const key = ({ id, distance, isSilent, health = "up" }: Endpoint): number =>
      (isSilent || health !== "up" || this.unreachable.has(id, clock.now()) ? UNREACHABLE_KEY : 0) + 2 * distance +
      (this.#dialing.has(id) ? 0 : 1);
    return endpoints
      .map((endpoint) => ({ endpoint, key: key(endpoint), rank: rankOf(endpoint.id, seed) }))
      .sort((a, b) => a.key - b.key || bandOf(a.endpoint) - bandOf(b.endpoint) || a.rank - b.rank)
      .map(({ endpoint }) => endpoint);
  }

  #dial(endpoint: Endpoint, purpose: "call" | "spread"): Promise<PooledConnection> {
    let dialing = this.#dialing.get(endpoint.id);
    if (dialing === undefined) {
      dialing = this.#connect(endpoint, purpose).finally(() => this.#dialing.delete(endpoint.id));
      this.#dialing.set(endpoint.id, dialing);
    }
    return dialing;
  }

  async #connect(endpoint: Endpoint, purpose: "call" | "spread"): Promise<PooledConnection> {
    this.refuseIfClosed();
    let client: RpcClient | undefined;
    try {
      client = await this.options.connect(endpoint);
      this.refuseIfClosed();
      const greeted = await this.#greet(endpoint, client, purpose);
      this.refuseIfClosed();
      this.unreachable.forget(endpoint.id);
      return this.options.adopt(endpoint, greeted);
    } catch (thrown) {
      const wasGivenUp = toCellError(thrown).code === "CANCELLED";
      const hangs = wasGivenUp || client?.draining === false;
      await client?.close();
      this.refuseIfClosed();
      // Do not mark a dead local instance as unreachable: dialing it fails instantly, and its replacement has the same
      // name.
      if (endpoint.distance > 0 || hangs) this.unreachable.add(endpoint.id, this.options.clock.now());
      // Throw a retryable error, in case a call needed this particular instance.
      if (wasGivenUp) throw notReady("another one was faster");
      throw client === undefined ? thrown : notStarted(toCellError(thrown));
    }
  }

  /**
   * Fetches the hello and the schema in advance. This also detects a hung process, for which the kernel still accepts
   * connections.
   */
  async #greet({ id }: Endpoint, client: RpcClient, purpose: "call" | "spread"): Promise<Greeted> {
    this.#greeting.set(id, client);
    try {
      const asked = Promise.all([client.hello(), client.schema()]);
      const answers = await (purpose === "call" ? asked : answerWithin(asked, READY_MS_MAX));
      if (answers === undefined) throw notReady("it does not answer the hello request");
      if (purpose === "spread" && client.draining) throw notReady("it leaves");
      const isUnhealthy = Object(answers[0].routing).program?.problem !== undefined;
      if (purpose === "spread" && isUnhealthy) throw notReady("it fails its health check");
      return { client, hello: answers[0], schema: answers[1] };
    } finally {
      this.#greeting.delete(id);
    }
  }
}

function notReady(why: string): CellError {
  return notStartedError("UNAVAILABLE", `connecting to a further instance: ${why}`);
}
