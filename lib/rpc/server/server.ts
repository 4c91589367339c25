import { CellError, type Code, notStartedError, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Link, Peer } from "../../net/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { CallTotals } from "../../net/wire/mod.ts";
import type { ActiveCall } from "./active_call.ts";
import { callerOf } from "./caller_identity.ts";
import { SLOW_MS, type TraceSampler } from "../recording/mod.ts";
import { recordLate } from "./record_call.ts";
import { CALLERS_MAX, CallerStatsTable } from "../stats/mod.ts";
import { DeadlineQueue, DeadlineSweep, outputHold, UNFIXED } from "../connection/mod.ts";
import { TimeSlicer } from "../admission/mod.ts";
import {
  PROXY_LIMITS,
  proxyKindOf,
  REFLECTION_FIRST,
  type ServerLimits,
  type ServerStats,
  type Tracer,
  validateLimits,
} from "../call_conventions/mod.ts";
import { ServedMethod, UNTIMED } from "./served_method.ts";
import { type ConnectionServer, drainingError, ServerConnection } from "./connection.ts";
import { type ReflectedServer, ServerReflection } from "./reflection_methods.ts";
import type { ServerLogEntry, ServerOptions } from "./server_options.ts";
import { type StrangerTicket } from "./stranger_quota.ts";

/** The interval at which a drain calls `mayGoOn` after its grace period. */
const DRAIN_ASK_MS = 1000;

/** Weight of one timed call in the moving average of latencies: 1/16. */
const LATENCY_WEIGHT = 1 / 16;
/** After a pause of this length the moving average is stale, and the next call's latency replaces it. */
const LATENCY_STALE_MS = 2 * SECOND;

/** The largest value of the header's latency field. */
const LATENCY_MICROS_MAX = 0xffffffff;

/**
 * The error codes of refused requests that count as failed calls. With any other code, the client negotiates the schema
 * or tries another instance.
 */
const COUNTED_REFUSALS: ReadonlySet<Code> = new Set(["INVALID_ARGUMENT", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED"]);

/** Answers calls on any number of links. */
export interface RpcServer {
  /** Serves a new link, and calls `onClosed` when that link has closed. A `stranger` reaches the typed methods only. */
  accept(link: Link, onClosed?: () => void, stranger?: StrangerTicket): void;
  /**
   * Refuses new calls in a way that callers may retry elsewhere, lets running ones finish for `graceMs`, aborts the rest
   * and closes every link. After `graceMs`, calls without streams go on for as long as `mayGoOn` says so every second.
   */
  drain(graceMs: number, mayGoOn?: () => Promise<boolean>): Promise<void>;
  /** Aborts the open streams of the methods that `isChosen` accepts, as the end of a drain does. */
  endStreams(isChosen: (method: string) => boolean): void;
  /**
   * Sends a goaway to all connected clients, or to `only`, so that they use other instances. Their calls in flight
   * continue, and they may reconnect.
   */
  dismissClients(why: string, only?: Link["peer"]): void;
  /** Tells the clients on Unix sockets to connect again for their next call. Their calls in flight go on. */
  reconnectSocketClients(why: string): void;
  stats(): ServerStats;
  /** The durations of the calls that have ended, by method and code, and by caller. */
  totals(): CallTotals;
  /**
   * Returns and resets the counts of ended calls by the caller's node id; "" is this machine. A count of 0 means that
   * the node has only calls in flight. Events, health checks and calls from other clusters are not counted.
   */
  takeCallsByNode(): Map<string, number>;
  readonly draining: boolean;
}

/** Creates a server. It does not listen: pass links to `accept`. Throws if a method of the schema has no handler. */
export function createServer(options: ServerOptions): RpcServer {
  return new Server(options);
}

/** Implements `RpcServer`, and holds the state that its connections share. */
export class Server implements RpcServer, ConnectionServer, ReflectedServer {
  readonly schema: Schema;
  readonly limits: ServerLimits;
  readonly log: (entry: ServerLogEntry) => void;
  readonly restrict: ServerOptions["restrict"];
  readonly tracer: Tracer | undefined;
  readonly sampler: TraceSampler | undefined;
  readonly slicer: TimeSlicer | undefined;
  /** The wall-clock start time, for display only: that clock may change while the server runs. */
  readonly startedAt = Date.now();
  private readonly steadyStartMs = performance.now();
  readonly deadlines = new DeadlineQueue();
  private readonly sweep = new DeadlineSweep(this.deadlines, () => this.callsInFlight());
  readonly reflection = new ServerReflection(this);
  readonly callers = new CallerStatsTable();
  draining = false;
  inFlight = 0;
  latencyMicros = 0;
  /** See `ServerStats.unanswered`. */
  unanswered = 0;

  /** The server's methods, by their index in the schema. */
  private readonly methods: ServedMethod[];
  private readonly connections = new Set<ServerConnection>();
  /** The calls of closed connections that `takeCallsByNode` has not returned yet. */
  private callsByNode = new Map<string, number>();
  private lastTimedAt = -Infinity;
  private onAllClosed: (() => void) | undefined;

  constructor(readonly options: ServerOptions) {
    const { schema, handlers, limits, log, restrict, shedsLoad = false } = options;
    this.schema = schema;
    this.limits = validateLimits({ ...Object.keys(schema.methods).some(proxyKindOf) && PROXY_LIMITS, ...limits });
    this.log = log === undefined ? () => {} : unfailing(log);
    this.restrict = restrict;
    this.tracer = options.tracer;
    this.sampler = options.sampler;
    this.slicer = shedsLoad ? new TimeSlicer(schema.name, this.limits.queuedCallsMax) : undefined;
    this.methods = Object.keys(schema.methods).sort().map((name, index) => {
      const handler = Object.hasOwn(handlers, name) ? handlers[name] : undefined;
      if (handler === undefined) {
        throw new CellError("INVALID_ARGUMENT", `serving ${schema.name}: its method ${name} has no handler`);
      }
      return new ServedMethod(schema, name, index, handler, this.limits, shedsLoad);
    });
  }

  get uptimeMs(): number {
    return Math.round(performance.now() - this.steadyStartMs);
  }

  accept(accepted: Link, onClosed?: () => void, stranger?: StrangerTicket): void {
    const link = outputHold()?.wrap(accepted, "server") ?? accepted;
    const { connectionsMax } = this.limits;
    const connection = new ServerConnection(this, link, onClosed, stranger);
    const isFull = this.connections.size >= connectionsMax && !this.evictIdleConnection() &&
      this.connections.size >=
        connectionsMax + this.reservedHeadroomFor(link.peer, connection.callerClaiming(undefined).service);
    this.connections.add(connection);
    link.start(connection, connection.messageBytesMax);
    if (this.draining) connection.goaway("draining", drainingError(this.schema.name).message);
    else if (isFull) {
      connection.goaway(
        "limit",
        `${this.schema.name} has ${connectionsMax} busy connections, its limit connectionsMax`,
      );
      link.close();
    }
  }

  async drain(graceMs: number, mayGoOn?: () => Promise<boolean>): Promise<void> {
    this.draining = true;
    if (this.connections.size === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.onAllClosed = resolve;
    const error = this.stoppedError();
    const onTime = async (): Promise<void> => {
      const hasCalls = [...this.methods.values()].some(({ hasStreams, inFlight }) => !hasStreams && inFlight > 0);
      if (mayGoOn !== undefined && hasCalls && await mayGoOn()) timer = setTimeout(onTime, DRAIN_ASK_MS).unref();
      else for (const connection of [...this.connections]) connection.end(error);
    };
    let timer = graceMs === Infinity ? undefined : setTimeout(onTime, graceMs);
    for (const connection of [...this.connections]) {
      connection.goaway("draining", drainingError(this.schema.name).message);
    }
    await promise;
    clearTimeout(timer);
  }

  endStreams(isChosen: (method: string) => boolean): void {
    const names = new Set(this.methods.filter(({ hasStreams }) => hasStreams).map(({ name }) => name).filter(isChosen));
    for (const connection of [...this.connections]) {
      for (const call of [...connection.callsInFlight()]) {
        if (names.has(call.method)) connection.refuseCall(call, this.stoppedError());
      }
    }
  }

  private stoppedError(): CellError {
    return new CellError("UNAVAILABLE", `${this.schema.name} stopped before the call was done`);
  }

  dismissClients(why: string, only?: Link["peer"]): void {
    const dismissed = [...this.connections].filter(({ link }) => only === undefined || link.peer === only);
    for (const connection of dismissed) connection.goaway("draining", why);
  }

  reconnectSocketClients(why: string): void {
    for (const connection of [...this.connections]) {
      // Skip the agent's connection: after a goaway, it would deliver no further event until the running handlers had
      // ended.
      if (connection.link.transport !== "uds" || connection.callerClaiming(undefined).service === NUCLEUS) continue;
      connection.goaway("idle", why);
    }
  }

  stats(listed: readonly ServedMethod[] = this.methods): ServerStats {
    const { schema, connections, inFlight, draining, methods, uptimeMs, slicer } = this;
    const gates = methods.flatMap(({ gate }) => gate ?? []);
    return {
      service: schema.name,
      instance: this.options.instance,
      uptimeMs,
      connections: connections.size,
      inFlight,
      calls: methods.reduce((sum, { calls }) => sum + calls, 0),
      errors: methods.reduce((sum, { errors }) => sum + errors, 0),
      queued: gates.reduce((sum, gate) => sum + gate.queuedCalls, slicer?.queue.size ?? 0),
      shed: gates.reduce((sum, gate) => sum + gate.shedCalls, slicer?.queue.shedCalls ?? 0),
      ...methods.some(({ proxyKind }) => proxyKind === "http") && { unanswered: this.unanswered },
      draining,
      methods: Object.fromEntries(listed.map((served) => [served.name, served.stats()])),
    };
  }

  totals(): CallTotals {
    return { outcomes: this.methods.flatMap((served) => served.totals()), callers: this.callers.totals() };
  }

  /**
   * Returns the server's stats, plus its call totals and the callers that have calls in flight. The reserved method
   * `stats` returns this when it is called with an argument.
   */
  statsWithTotals(listsMethods = true): ServerStats {
    const callers = new Set(this.callsInFlight().map(({ namedCaller }) => namedCaller ?? ""));
    const waitingCallers = [...callers].slice(0, CALLERS_MAX);
    const now = performance.now();
    const longestCallMs = Math.floor(
      this.callsInFlight().reduce((most, call) => Math.max(most, call.waitedMs(now)), 0),
    );
    return {
      ...this.stats(listsMethods ? this.methods : []),
      ...callers.size > 0 && { waitingCallers },
      ...longestCallMs > 0 && { longestCallMs },
      totals: this.totals(),
    };
  }

  takeCallsByNode(): Map<string, number> {
    for (const connection of this.connections) this.collectCalls(connection);
    const taken = this.callsByNode;
    this.callsByNode = new Map();
    return taken;
  }

  private collectCalls(connection: ServerConnection): void {
    const { endedCalls, link: { peer } } = connection;
    connection.endedCalls = 0;
    if (peer.kind === "anonymous" || (peer.kind === "instance" && peer.clusterKey !== undefined)) return;
    if (endedCalls === 0 && !(connection.isBusy && connection.callsInFlight().some(isFromCaller))) return;
    const node = peer.kind === "instance" ? peer.node : "";
    this.callsByNode.set(node, (this.callsByNode.get(node) ?? 0) + endedCalls);
  }

  /**
   * Throws RESOURCE_EXHAUSTED when a connection with `connectionCalls` in flight may not have one more. `claimed` is the
   * service that its client says it is.
   */
  admit(connectionCalls: number, peer: Peer, claimed: string | undefined): void {
    const { connectionCallsMax, callsMax } = this.limits;
    const limit = connectionCalls >= connectionCallsMax
      ? "connectionCallsMax"
      : this.inFlight >= callsMax && this.inFlight >= callsMax + this.reservedHeadroomFor(peer, claimed)
      ? "callsMax"
      : undefined;
    if (limit === undefined) return;
    throw notStartedError(
      "RESOURCE_EXHAUSTED",
      `calling ${this.schema.name}: ${this.limits[limit]} calls are in flight, its limit ${limit}`,
      { retryable: true, data: { limit } },
    );
  }

  methodAt(index: number): ServedMethod {
    const served = this.methods[index];
    if (served !== undefined) return served;
    throw notStartedError(
      "NOT_FOUND",
      `calling method ${index} of ${this.schema.name}: it has ${this.methods.length}, from 0 on`,
    );
  }

  methodNamed(name: string): ServedMethod | undefined {
    return this.methods.find((served) => served.name === name);
  }

  /** A method's name for a message, whatever the index. */
  describe(index: number): string {
    const served = this.methods[index];
    if (served !== undefined) return `${this.schema.name}.${served.name}`;
    return index >= REFLECTION_FIRST ? "a reserved method" : `method ${index} of ${this.schema.name}`;
  }

  onCallStarted(call: ActiveCall): void {
    const { served } = call;
    this.inFlight++;
    served.calls++;
    served.inFlight++;
    if (this.tracer !== undefined) call.span = this.tracer.serve(this.schema.name, served.name, call.receivedTrace);
    if (call.fixedAt === UNFIXED) this.sweep.onCall();
    else this.deadlines.add(call, call.arrivedAt);
  }

  /** The deadline of a call in the queue has moved. */
  requeue(call: ActiveCall, now: number): void {
    this.deadlines.remove(call);
    this.deadlines.add(call, now);
  }

  /** Updates the counters for a call that was answered or aborted. */
  onCallEnded(call: ActiveCall, errorCode: Code | undefined): void {
    const { served, arrivedAt } = call;
    const caller = call.connection.caller!;
    this.inFlight--;
    served.inFlight--;
    caller.calls++;
    if (isFromCaller(call)) call.connection.endedCalls++;
    if (errorCode !== undefined) {
      caller.errors++;
      served.errors++;
    }
    if (arrivedAt !== UNTIMED) this.record(call, errorCode, performance.now());
    else if (errorCode === undefined) served.passOver();
    else {
      served.recordFailure(errorCode);
      recordLate(call, 0, this.sampler);
    }
    if (call.queueEntry !== undefined) this.deadlines.remove(call);
    call.span?.end(errorCode);
    call.recorded?.end(errorCode, call.errorMessage);
  }

  /** Counts a request that was refused before it became a call. */
  onRefused(method: number, code: Code): void {
    if (COUNTED_REFUSALS.has(code)) this.methods[method]?.recordFailure(code, 0);
  }

  onConnectionClosed(connection: ServerConnection): void {
    this.connections.delete(connection);
    this.collectCalls(connection);
    if (this.connections.size === 0) this.onAllClosed?.();
  }

  /** Records the latency and outcome of a finished call whose duration was measured. */
  private record(call: ActiveCall, errorCode: Code | undefined, now: number): void {
    const { served, arrivedAt, ranAt = arrivedAt, hasStarted, hasWaited } = call;
    const answeredAt = served.proxyKind === "http" ? call.answeredAt ?? now : now;
    const micros = Math.min((answeredAt - arrivedAt) * 1000, LATENCY_MICROS_MAX);
    if (errorCode !== undefined) served.recordFailure(errorCode, micros);
    if (errorCode !== undefined || now - arrivedAt >= SLOW_MS) recordLate(call, now - arrivedAt, this.sampler);
    const calls = errorCode === undefined ? served.record(micros, !hasWaited) : 1;
    if (call.isTimed) {
      const queueMicros = hasStarted ? (ranAt - arrivedAt) * 1000 : micros;
      call.connection.timing = { queueMicros, handlerMicros: micros - queueMicros };
    }
    if (!served.hasLatency) return;
    call.connection.caller!.histogram.record(micros, calls);
    const weight = Math.min(1, Math.max(LATENCY_WEIGHT, (now - this.lastTimedAt) / LATENCY_STALE_MS));
    this.latencyMicros += (micros - this.latencyMicros) * weight;
    this.lastTimedAt = now;
    if (served.hasStreams) return;
    if (hasWaited) served.gate?.measure(now - ranAt, now);
    else if (hasStarted) this.slicer?.spend(now - ranAt);
  }

  private *callsInFlight(): Generator<ActiveCall> {
    for (const connection of this.connections) yield* connection.callsInFlight();
  }

  /**
   * Returns how many calls or connections a caller may have beyond the limit. The reserve keeps the server reachable
   * for its sibling instances and the node agent under any client load.
   */
  private reservedHeadroomFor(peer: Peer, claimed: string | undefined): number {
    const { service } = callerOf(peer, claimed);
    return service === this.schema.name || service === NUCLEUS ? this.limits.connectionCallsMax : 0;
  }

  /** Closes the oldest idle connection. Returns false if all are busy. */
  private evictIdleConnection(): boolean {
    for (const connection of this.connections) {
      if (connection.isBusy || connection.isLeaving) continue;
      connection.goaway("idle", `${this.schema.name} needs room for another connection`);
      connection.link.close();
      return true;
    }
    return false;
  }
}

/**
 * Whether a real caller waits for this call, so that its round trip matters. Event deliveries and health checks do not
 * count.
 */
function isFromCaller({ event, isHealthCheck }: ActiveCall): boolean {
  return event === undefined && !isHealthCheck;
}

/**
 * Wraps `log` so that a call cannot hang if formatting a user's error throws. The entry is then logged without the
 * error.
 */
function unfailing(log: (entry: ServerLogEntry) => void): (entry: ServerLogEntry) => void {
  return (entry) => {
    try {
      log(entry);
    } catch {
      log({ level: entry.level, message: entry.message });
    }
  };
}
