import { type CellError, MINUTE, MS } from "../../../base/mod.ts";
import type { CallObserver, Fallback, RpcClient, RunningCall } from "../../client/mod.ts";
import { type Hello, proxyKindOf } from "../../call_conventions/mod.ts";
import type { Schema } from "../../../schema/mod.ts";
import { outcomeOf, retryAfterMs } from "../errors/call_outcome.ts";
import { type Outcome, TrackedInstance } from "../core/mod.ts";
import type { Endpoint } from "../service_directory.ts";
import { adviceIn, type InstanceAdvice } from "../instance_routing_advice.ts";
import type { Species, Versioned } from "./species_preference.ts";
import type { TrafficStats } from "./traffic_stats.ts";

/**
 * A relayed connection is replaced at this age: the direct paths may only have been slow for a moment, and a relayed
 * connection ends with the relaying agent. A shorter time costs more handshakes where only relays work.
 */
export const DETOUR_MS_MAX = 5 * MINUTE;

/**
 * The target interval between the calls whose latency a connection measures. Timing every call would add a tenth to a
 * call over shared memory.
 */
const TIMED_EVERY_MS = 0.5 * MS;
const STRIDE_MAX = 512;

/** A connected client, with the server's hello and the schema. */
export interface Greeted {
  readonly client: RpcClient;
  readonly hello: Hello;
  /** The schema with which calls are made. */
  readonly schema: Schema;
}

/** One connection of a pool. It reports the outcome of each of its calls to the balancer. */
export class PooledConnection extends TrackedInstance implements Versioned, CallObserver {
  /** The instance's display name. */
  readonly name: string;
  readonly client: RpcClient;
  /** The schema with which calls are made. */
  readonly schema: Schema;
  /** Whether the caller's schema has any idempotent method. */
  readonly hasIdempotent: boolean;
  readonly species: Species;
  readonly release: number | undefined;
  /** The address at which the instance listens. See `Endpoint.place`. */
  readonly place: string | undefined;
  readonly advice: InstanceAdvice;
  /**
   * Whether the directory's last listing included the instance. An unlisted instance is used only if there is no other.
   */
  isListed = true;
  /** Whether the instance's machine was suspected to be down when the instances were last listed. */
  isSilent = false;
  /** See `Endpoint.fasterTransport`, when the instances were last listed. */
  fasterTransport: Endpoint["fasterTransport"];
  /** Whether this was the only instance in the directory's last listing. */
  isAlone = false;
  /** The handler for calls that fail on this connection. The first call creates it. */
  fallback: Fallback | undefined = undefined;
  readonly #madeAtMs: number;
  /**
   * The `fasterTransport` when the connection was made. The actual transport differs if that one was blocked or the
   * caller chose another.
   */
  readonly #madeFor: Endpoint["fasterTransport"];
  /** The instance's own schema, once it was asked for. */
  #served: Schema | undefined;
  #picksBefore = -1;
  #reports: number;
  /** One in this many calls is timed. */
  #stride = 1;
  #untilTimed = 1;
  #timedAt = -Infinity;

  constructor(
    endpoint: Omit<Endpoint, "dial">,
    { client, hello, schema }: Greeted,
    private readonly traffic: TrafficStats<PooledConnection>,
  ) {
    super(endpoint.id, endpoint.distance);
    this.name = endpoint.name ?? endpoint.id;
    this.client = client;
    this.schema = schema;
    this.hasIdempotent = Object.values(schema.methods).some(({ idempotent }) => idempotent === true);
    this.species = endpoint.species;
    this.release = endpoint.release;
    this.place = endpoint.place;
    this.#madeFor = this.fasterTransport = endpoint.fasterTransport;
    this.#madeAtMs = traffic.clock.now();
    this.#reports = client.reports;
    this.globalId = endpoint.globalId ?? endpoint.id;
    this.list(endpoint.health, endpoint.load);
    this.estimateTrip(endpoint.rttMs);
    this.pathRttMs = client.pathRttMs ?? endpoint.rttMs;
    this.advice = this.#hear(hello);
    client.observe(this);
  }

  /** Whether a better route or transport to the instance may be available by now. */
  isDetour(nowMs: number): boolean {
    const { fasterTransport, client: { transport } } = this;
    if (transport === "relay") return nowMs - this.#madeAtMs >= DETOUR_MS_MAX;
    return fasterTransport !== this.#madeFor && fasterTransport !== transport;
  }

  /** Whether the instance's own schema marks a method as idempotent. False until that schema has been fetched. */
  isIdempotent(method: string): boolean {
    return this.#served?.methods[method]?.idempotent === true;
  }

  /**
   * Fetches the instance's own schema in advance, so that a hedged call (a duplicate of a slow call) can check at once
   * whether its method is idempotent.
   */
  askServed(): void {
    if (!this.hasIdempotent || this.#served !== undefined) return;
    this.client.servedSchema().then((served) => this.#served = served, () => {});
  }

  /** Ends a usage period, and returns whether the connection got no call in it. */
  endPeriod(): boolean {
    const wasUnused = this.picks === this.#picksBefore;
    this.#picksBefore = this.picks;
    this.#untilTimed = 1;
    return wasUnused;
  }

  /**
   * Pings the instance to update its health and load. A connection that is lost meanwhile removes itself from the pool.
   */
  ping(): void {
    const { balancer, clock, counters } = this.traffic;
    counters.pings++;
    const sentAt = performance.now();
    const onAnswer = (hello: Hello): void => {
      this.measureTrip(performance.now() - sentAt);
      this.#hear(hello);
    };
    void this.client.ping().then(onAnswer, () => {}).then(() => balancer.pong(this, clock.now()));
  }

  onBegin(): number {
    const { traffic } = this;
    traffic.balancer.begin(this, traffic.nowMs);
    return --this.#untilTimed > 0 ? 0 : this.#beginTimed();
  }

  onEnd(call: RunningCall, error: CellError | undefined): void {
    const { traffic } = this;
    // A sole instance is never compared with another, so skip the bookkeeping for its successful untimed calls.
    if (error !== undefined || call.timedAt !== 0 || !this.isAlone) return this.#learnFrom(call, error);
    this.unansweredSinceMs = Infinity;
    traffic.balancer.end(this, "served", traffic.nowMs);
  }

  #beginTimed(): number {
    const now = performance.now();
    const stride = this.#stride * TIMED_EVERY_MS / (now - this.#timedAt);
    this.#untilTimed = this.#stride = Math.max(1, Math.floor(Math.min(stride, 2 * this.#stride, STRIDE_MAX)));
    return this.#timedAt = now;
  }

  #learnFrom(call: RunningCall, error: CellError | undefined): void {
    const { client, traffic } = this;
    const nowMs = traffic.clock.now();
    traffic.balancer.end(this, error === undefined ? "served" : this.#onError(call, error, nowMs), nowMs);
    if (client.reports !== this.#reports) {
      this.#reports = client.reports;
      this.report(client.load.inFlight, client.load.latencyMicros / 1000, nowMs);
    }
    if (call.timedAt === 0 || error !== undefined) return;
    if (call.hasStreams && (call.answeredAt === undefined || proxyKindOf(call.name) !== "http")) return;
    const tookMs = (call.answeredAt ?? performance.now()) - call.timedAt;
    this.measure(tookMs, nowMs);
    traffic.latencyOf(call.name)?.add(tookMs, this.#stride, nowMs);
  }

  #onError(call: RunningCall, error: CellError, nowMs: number): Outcome {
    // Do not blame the instance for a call that was never sent, or while it is draining.
    if (!call.isSent || this.client.draining) return "withdrawn";
    const isOfRoute = error.code === "UNKNOWN" || error.code === "DATA_LOSS";
    if (isOfRoute && proxyKindOf(call.name) === "http") return "withdrawn";
    const isLate = error.code === "DEADLINE_EXCEEDED";
    // A call that was given up would have taken at least as long as it was waited for.
    if ((isLate || error.code === "CANCELLED") && !call.hasStreams) {
      this.measure(Math.max(this.latency.meanMs, performance.now() - call.madeAt), nowMs);
    }
    const latency = isLate ? this.traffic.methods.get(call.name) : undefined;
    if (latency !== undefined) {
      this.traffic.missedAtMs = latency.missedAtMs = nowMs;
      // Do not blame the instance if the deadline was shorter than the method's fastest recent call.
      if (performance.now() - call.madeAt < latency.fastestMs) return "withdrawn";
    }
    const restMs = retryAfterMs(error);
    if (restMs !== undefined) this.traffic.balancer.pushBack(this, restMs, nowMs);
    return outcomeOf(error);
  }

  #hear(hello: Hello): InstanceAdvice {
    const advice = adviceIn(hello);
    const { load } = this.client;
    const nowMs = this.traffic.clock.now();
    this.#reports = this.client.reports;
    this.describe(advice, nowMs);
    this.report(load.inFlight, load.latencyMicros / 1000, nowMs);
    return advice;
  }
}
