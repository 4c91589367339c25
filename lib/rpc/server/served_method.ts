import { CellError, type Code, notStartedError } from "../../base/mod.ts";
import { compileMethod, type Method, type MethodCodec, type Schema } from "../../schema/mod.ts";
import { type Gene, geneOf, type OutcomeTotals } from "../../net/wire/mod.ts";
import { EventSequencer, MethodLimiter, type QueuedCall } from "../admission/mod.ts";
import { LatencyHistogram, LatencySampler } from "../stats/mod.ts";
import {
  DEFAULT_TIMEOUT_MS,
  type MethodStats,
  type ProxyKind,
  proxyKindOf,
  type ServerLimits,
} from "../call_conventions/mod.ts";

/** The `arrivedAt` of a call that is not timed. */
export const UNTIMED = 0;

/** The function behind a method. */
export interface Handler {
  fn: (...args: never[]) => unknown;
  /** `this` of the function. */
  self?: object;
  options?: HandlerOptions;
}

/** The options of a method that its types cannot express. */
export interface HandlerOptions {
  idempotent?: boolean;
  /**
   * The longest that a call may take. If it is unset, the caller's deadline applies however long it is; a call without
   * a deadline then gets 30 seconds, or no limit if it has streams.
   */
  timeoutMs?: number;
  /** The maximum number of concurrent calls. @default Infinity */
  maxConcurrency?: number;
  /** The key of an event: deliveries with one key run one at a time. @default events have no key */
  keyOf?: (event: unknown) => string | undefined;
  /**
   * Queues a call behind the others of its key, before any limit of the method counts it. It sets the call's `turn`, and
   * calls its `onTurn` or `shed`. @default calls have no key
   */
  takeTurn?: (call: QueuedCall, args: readonly unknown[]) => void;
}

/** One method of a server: its signature, its function, its counters. */
export class ServedMethod {
  readonly method: Method;
  readonly gene: Gene;
  /** The index of the stream parameter; -1 if there is none. */
  readonly streamParam: number;
  /** Whether calls may be queued, or may continue after the handler returns. All such calls are timed. */
  private readonly mayWait: boolean;
  readonly hasStreams: boolean;
  readonly proxyKind: ProxyKind | undefined;
  /**
   * Whether the method's call durations count as latencies. A stream's duration says nothing about the server's load.
   */
  readonly hasLatency: boolean;
  /**
   * The concurrency limiter. It exists with `maxConcurrency` or, if the server sheds load, after the first asynchronous
   * call without streams.
   */
  gate: MethodLimiter | undefined;
  private readonly wantsGate: boolean;
  readonly takeTurn: HandlerOptions["takeTurn"];

  private readonly limitMs: number | undefined;
  private readonly defaultLimitMs: number;

  calls = 0;
  errors = 0;
  inFlight = 0;
  /** The number of handlers that still run after their calls have ended. */
  abandoned = 0;

  /** Chooses which synchronous calls are timed. */
  private readonly sampler = new LatencySampler();
  /** The latencies of successful calls. */
  private histogram: LatencyHistogram | undefined;
  private failures: Map<Code, LatencyHistogram> | undefined;
  /** The latency of the last timed synchronous success. It is used for calls that were not timed. */
  private lastMicros = 0;
  private compiled: MethodCodec | undefined;
  private eventSequencer: EventSequencer | undefined;

  constructor(
    private readonly schema: Schema,
    readonly name: string,
    readonly index: number,
    readonly handler: Handler,
    private readonly limits: ServerLimits,
    shedsLoad: boolean,
  ) {
    this.method = schema.methods[name]!;
    this.gene = geneOf(this.method.gene);
    this.streamParam = this.method.params.findIndex(({ stream }) => stream === true);
    const { maxConcurrency = Infinity, timeoutMs } = handler.options ?? {};
    const hasStreams = this.hasStreams = this.streamParam !== -1 || this.method.resultStream === true;
    this.proxyKind = proxyKindOf(name);
    this.hasLatency = !hasStreams || this.proxyKind === "http";
    this.takeTurn = handler.options?.takeTurn;
    this.limitMs = timeoutMs;
    this.defaultLimitMs = timeoutMs ?? (hasStreams ? Infinity : DEFAULT_TIMEOUT_MS);
    this.mayWait = hasStreams || maxConcurrency !== Infinity;
    if (!(maxConcurrency >= 1)) {
      throw new CellError("INVALID_ARGUMENT", `${name}: maxConcurrency is at least 1, found ${maxConcurrency}`);
    }
    this.gate = maxConcurrency === Infinity
      ? undefined
      : new MethodLimiter(name, maxConcurrency, limits.queuedCallsMax);
    this.wantsGate = shedsLoad && !hasStreams;
  }

  /** False for HTTP, TCP, event handlers and schedules. */
  get isForStrangers(): boolean {
    return this.proxyKind === undefined && !this.isHandler;
  }

  /** Whether the method handles an event, or runs on a schedule. */
  get isHandler(): boolean {
    return this.handler.options?.keyOf !== undefined;
  }

  /** The method's codec, compiled on first use. */
  get codec(): MethodCodec {
    return this.compiled ??= compileMethod(this.schema, this.name);
  }

  /** The method's event sequencer, created on first use. */
  get sequencer(): EventSequencer {
    return this.eventSequencer ??= new EventSequencer(this.name, this.handler.options?.keyOf ?? (() => undefined));
  }

  /** How long a call may take whose caller waits for `callerMs`; Infinity without a limit. */
  timeoutMs(callerMs: number | undefined): number {
    if (callerMs === undefined) return this.defaultLimitMs;
    return this.limitMs === undefined ? callerMs : Math.min(this.limitMs, callerMs);
  }

  /** Throws RESOURCE_EXHAUSTED if too many abandoned handlers are still running. */
  admit(): void {
    if (this.abandoned < this.limits.abandonedCallsMax) return;
    throw notStartedError(
      "RESOURCE_EXHAUSTED",
      `calling ${this.name}: ${this.abandoned} calls of it were given up by their callers and still run`,
      { data: { limit: "abandonedCallsMax" } },
    );
  }

  /**
   * Called when a handler turns out to be asynchronous. Before that no calls overlap, so the limiter is created only
   * now.
   */
  onWait(): void {
    if (this.wantsGate) this.gate ??= new MethodLimiter(this.name, "adaptive", this.limits.queuedCallsMax, 1);
  }

  /** Returns the arrival time for a new call, or `UNTIMED` if it is not sampled. */
  arrival(): number {
    return this.mayWait || this.sampler.isNextTimed ? performance.now() : UNTIMED;
  }

  /** Returns an approximate arrival time for an untimed call that has turned out to be asynchronous. */
  lateArrival(): number {
    this.sampler.timeNext();
    return performance.now();
  }

  /** Counts a successful call that was not timed. */
  passOver(): void {
    this.sampler.passOver();
  }

  /**
   * Records a timed success; `wasAtOnce` means that it was synchronous. Returns the number of calls that the sample
   * represents.
   */
  record(micros: number, wasAtOnce: boolean): number {
    const calls = wasAtOnce ? this.sampler.take(this.lastMicros = micros) : 1;
    (this.histogram ??= new LatencyHistogram()).record(micros, calls);
    return calls;
  }

  /** A call failed, or a request was refused. Each is counted under its own code, timed or not. */
  recordFailure(code: Code, micros = this.lastMicros): void {
    this.failures ??= new Map();
    if (!this.failures.has(code)) this.failures.set(code, new LatencyHistogram());
    this.failures.get(code)!.record(micros);
  }

  /** Returns the totals by outcome. Every ended call is counted in exactly one entry. */
  totals(): OutcomeTotals[] {
    const { name: method, histogram, failures = [] } = this;
    const hasStreams = !this.hasLatency;
    histogram?.record(this.lastMicros, this.sampler.takePassed());
    const outcomes = [...(histogram === undefined ? [] : [["OK", histogram] as const]), ...failures];
    return outcomes.map(([code, calls]) => ({ method, code, hasStreams, durations: calls.durations() }));
  }

  stats(): MethodStats {
    const { calls, errors, inFlight, abandoned, hasLatency } = this;
    const histogram = this.allDurations();
    const limit = this.gate?.limit ?? Infinity;
    const micros = (share: number) => histogram?.percentileMicros(share) ?? 0;
    return {
      calls,
      errors,
      inFlight,
      abandoned,
      ...(limit !== Infinity && { limit: Math.ceil(limit) }),
      ...(!hasLatency && { hasStreams: true }),
      p50Micros: micros(0.5),
      p90Micros: micros(0.9),
      p99Micros: micros(0.99),
      maxMicros: histogram?.maxMicros ?? 0,
    };
  }

  private allDurations(): LatencyHistogram | undefined {
    if (this.failures === undefined) return this.histogram;
    const all = new LatencyHistogram();
    for (const part of [this.histogram, ...this.failures.values()]) if (part !== undefined) all.add(part);
    return all;
  }
}
