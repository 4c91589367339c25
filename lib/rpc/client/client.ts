import { CellError, notStartedError, pathTimeoutMs, SECOND } from "../../base/mod.ts";
import type { Link, LinkTransport } from "../../net/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { MetadataWriter } from "../../net/wire/mod.ts";
import type { CallObserver, RunningCall } from "./call_observer.ts";
import { ClientConnection, type ClientConnectionOwner } from "./connection.ts";
import { reservedMethod } from "./method_descriptor.ts";
import { ClientSetup } from "./schema_negotiation.ts";
import { IncomingStream, keepContext } from "../connection/mod.ts";
import {
  type CallTiming,
  DEFAULT_LIMITS,
  DEFAULT_TIMEOUT_MS,
  type Hello,
  type LoadReport,
  notStarted,
  Reflection,
  type ServerStats,
} from "../call_conventions/mod.ts";
import { type Fallback, PendingCall, type PendingCallOwner } from "./pending_call.ts";
import type { CallOptions } from "./call_options.ts";
import { RemoteStream } from "./remote_stream.ts";
import { type ActiveCall, currentActiveCall, currentTurns } from "../server/mod.ts";
import { waitSync, whyNotSync } from "./sync_call.ts";

/** The timeout of reserved methods such as `hello`. */
const REFLECTION_TIMEOUT_MS = 10 * SECOND;
/** An operator's request may wait for a call that holds its key. */
const MANAGE_TIMEOUT_MS = 60 * SECOND;
/** The maximum number of calls that a client queues while its connection has no capacity. */
export const WAITING_CALLS_MAX = 65_536;

/** The options of `createClient`. */
export interface ClientOptions {
  /** The schema that the caller was compiled against. Without it, the server's schema is fetched. */
  schema?: Schema;
  /** The server's name in errors, until `hello` has returned its real name. @default "the server" */
  service?: string;
  /**
   * Whether `service` is the server's real name, and its releases change apart from the caller's. The client then
   * notices parameters that have moved within a species, and records carry the fields that `schema` lacks back to that
   * service. @default false
   */
  spansReleases?: boolean;
  /** The calling service's name. */
  callerService?: string;
  /** The deadline of every call. @default 30_000 for calls without streams, none for streams */
  timeoutMs?: number;
  /** A larger answer fails its call, unread. @default 16 MiB */
  answerBytesMax?: number;
  /** Called once when no further call can be made, because the server has sent a goaway or the link is lost. */
  onDraining?: (error: CellError) => void;
}

/** One connection to one instance. It does not reconnect: that is the service layer's business. */
export interface RpcClient extends AsyncDisposable {
  hello(): Promise<Hello>;
  /** The schema that calls are made with: the pinned one, else the server's. */
  schema(): Promise<Schema>;
  /** The schema that the server has now, whether or not one is pinned. */
  servedSchema(): Promise<Schema>;
  /**
   * Fetches the server's counters. With "totals", they include the histogram buckets. So they do with "counters", but
   * the server may then leave `methods` empty, which is most of the work for a service with many methods.
   */
  stats(detail?: "totals" | "counters"): Promise<ServerStats>;
  /**
   * Fetches the dashboard spans that have ended in the server's process after the span `lastId`. The result is not
   * validated.
   */
  spans(lastId: string | undefined): Promise<unknown>;
  /** Sends an operator's request, such as to cancel a run. See `ServerOptions.manage`. The result is not validated. */
  manage(request: string, args: readonly unknown[]): Promise<unknown>;
  /**
   * Sends a fresh `hello`, which also requests the CPU and memory use. It has no deadline, and does not keep the
   * process alive. Only one may be in flight.
   */
  ping(): Promise<Hello>;
  /**
   * Fetches the queue time and handler time of the last call with `isTimed`; undefined if the server does not report
   * them.
   */
  timing(): Promise<CallTiming | undefined>;
  /** Has `observer` see the calls that are made from now on. */
  observe(observer: CallObserver): void;
  /** The calls that were sent and have no answer. */
  running(): readonly RunningCall[];
  /**
   * Calls a method with a single result. Pass an AsyncIterable for a stream parameter. An error has `data.started ===
   * false` if the call was certainly not executed. A failed call is passed to `fallback`, whose outcome settles the
   * same promise; that saves the 80 ns of a `catch`.
   */
  call(
    method: string,
    args: readonly unknown[],
    options?: CallOptions,
    fallback?: Fallback,
  ): Promise<unknown>;
  /**
   * Calls a method without streams and blocks until the answer arrives. No timers or promises run meanwhile, but the
   * deadline and a lost server are detected. Throws like `call`. Also throws FAILED_PRECONDITION, as not started, if
   * the connection is not in shared memory, if the method is not known yet, or if it is called while a frame of this
   * connection is being read or written.
   */
  callSync(method: string, args: readonly unknown[], options?: CallOptions): unknown;
  /** Calls a method whose result is a stream. The call begins with the first `next()`. */
  stream(method: string, args: readonly unknown[], options?: CallOptions): AsyncGenerator<unknown, void, void>;
  /**
   * Whether `method` returns a stream, and so must be called with `stream`. Throws NOT_FOUND, suggesting similar names.
   */
  isStream(method: string): Promise<boolean>;
  /** The number of calls that wait for an answer. */
  readonly inFlight: number;
  /** The load that the server reported in its last answer. */
  readonly load: LoadReport;
  /** The number of load reports received so far. */
  readonly reports: number;
  /** The server said goaway, or the link is closed: calls made now fail, with `data.started === false`. */
  readonly draining: boolean;
  /** The current transport. A connection can switch to a faster one while it is in use. */
  readonly transport: LinkTransport;
  /** See `Link.pathRttMs`. */
  readonly pathRttMs?: number | undefined;
  /**
   * Hints that the server may be dead. The client pings it, now if calls are in flight or else with the next call, and
   * closes the link if nothing arrives within `timeoutMs`. A wrong hint costs only a ping.
   */
  doubt(timeoutMs: number): void;
  /** Hints that the server is alive again, which cancels a pending `doubt`. */
  believe(): void;
  /** Cancels what is in flight and closes the link. */
  close(): Promise<void>;
  /** Resolves when the link has closed: to its error, or to undefined after a graceful close. */
  readonly closed: Promise<CellError | undefined>;
}

/** Makes a client of the server at the other end of `link`, which must not have been started. */
export function createClient(link: Link, options: ClientOptions = {}): RpcClient {
  return new Client(link, options);
}

/**
 * The result of sending a request before its `PendingCall` exists: true if sent, the error if that failed, or undefined
 * if not attempted.
 */
type Ahead = true | CellError | undefined;

/** Implements `RpcClient`. It holds calls until their method is known and the connection has capacity. */
class Client implements RpcClient, ClientConnectionOwner, PendingCallOwner {
  readonly timeoutMs: number | undefined;
  readonly answerBytesMax: number;
  readonly metadata: MetadataWriter;
  readonly connection: ClientConnection;
  observer: CallObserver | undefined = undefined;
  private readonly givenService: string;
  private readonly toldDraining: ClientOptions["onDraining"];
  private readonly setup: ClientSetup;
  /** The calls that wait for capacity, in order. It is a set, so that a cancelled call can be removed quickly. */
  private readonly waiting = new Set<PendingCall>();

  constructor(link: Link, options: ClientOptions) {
    this.timeoutMs = options.timeoutMs;
    this.answerBytesMax = options.answerBytesMax ?? DEFAULT_LIMITS.messageBytesMax;
    this.givenService = options.service ?? "the server";
    this.toldDraining = options.onDraining;
    this.metadata = new MetadataWriter(options.callerService);
    this.setup = new ClientSetup(
      (name, index, args) => this.reflect(name, index, args),
      options.schema,
      options.spansReleases ? options.service : undefined,
    );
    this.connection = new ClientConnection(link, this);
    link.start(this.connection, this.answerBytesMax);
  }

  get service(): string {
    return this.setup.server?.service ?? this.givenService;
  }

  get messageBytesMax(): number {
    return this.setup.server?.messageBytesMax ?? DEFAULT_LIMITS.messageBytesMax;
  }

  get inFlight(): number {
    return this.connection.inFlight + this.waiting.size;
  }

  get load(): LoadReport {
    return this.connection.load;
  }

  get reports(): number {
    return this.connection.reports;
  }

  observe(observer: CallObserver): void {
    this.observer = observer;
  }

  running(): readonly RunningCall[] {
    return this.connection.running();
  }

  get pathRttMs(): number | undefined {
    return this.connection.link.pathRttMs;
  }

  doubt(timeoutMs: number): void {
    this.connection.doubt(timeoutMs);
  }

  believe(): void {
    this.connection.believe();
  }

  get draining(): boolean {
    return this.connection.drainingError !== undefined;
  }

  get transport(): LinkTransport {
    return this.connection.link.transport;
  }

  get closed(): Promise<CellError | undefined> {
    return this.connection.closed;
  }

  hello(): Promise<Hello> {
    return this.setup.hello();
  }

  schema(): Promise<Schema> {
    return this.setup.schema();
  }

  servedSchema(): Promise<Schema> {
    return this.setup.servedSchema();
  }

  async stats(detail?: "totals" | "counters"): Promise<ServerStats> {
    return await this.reflect("stats", Reflection.stats, detail === undefined ? [] : [detail]) as ServerStats;
  }

  async spans(lastId: string | undefined): Promise<unknown> {
    return await this.reflect("spans", Reflection.spans, [lastId ?? null]);
  }

  manage(request: string, args: readonly unknown[]): Promise<unknown> {
    return this.reflect("manage", Reflection.manage, [request, ...args], false, MANAGE_TIMEOUT_MS);
  }

  async ping(): Promise<Hello> {
    return await this.reflect("hello", Reflection.hello, ["usage"], true) as Hello;
  }

  async timing(): Promise<CallTiming | undefined> {
    const answer = await this.reflect("timing", Reflection.timing, []).catch(() => undefined);
    const { queueMicros, handlerMicros } = (answer ?? {}) as { [name in keyof CallTiming]?: unknown };
    return typeof queueMicros === "number" && typeof handlerMicros === "number"
      ? { queueMicros, handlerMicros }
      : undefined;
  }

  async isStream(method: string): Promise<boolean> {
    return (await this.setup.method(method)).resultStream;
  }

  call(
    name: string,
    args: readonly unknown[],
    options?: CallOptions,
    fallback?: Fallback,
  ): Promise<unknown> {
    const parent = currentActiveCall();
    const ahead = options === undefined && isPlain(parent) ? this.sendAhead(name, args) : undefined;
    return new Promise((resolve, reject) => {
      const call = new PendingCall(this, name, args, options, parent, resolve, reject, fallback);
      this.submit(call, DEFAULT_TIMEOUT_MS, ahead);
    });
  }

  callSync(name: string, args: readonly unknown[], options?: CallOptions): unknown {
    const { connection } = this;
    const { link, drainingError, isBusyWithFrame } = connection;
    if (drainingError !== undefined) throw drainingError;
    const method = this.setup.known(name);
    const missing = method === undefined ? this.setup.missing(name) : undefined;
    if (missing !== undefined) throw missing;
    const reason = whyNotSync(link, isBusyWithFrame, method);
    if (reason !== undefined) {
      const message = `calling ${this.service}.${name} synchronously: ${reason}`;
      throw notStartedError("FAILED_PRECONDITION", message);
    }
    const parent = currentActiveCall();
    const ahead = options === undefined && isPlain(parent) ? this.sendAhead(name, args) : undefined;
    let result: unknown;
    let failure: CellError | undefined;
    const succeed = (value: unknown) => void (result = value);
    const fail = (error: CellError) => void (failure = error);
    const call = new PendingCall(this, name, args, options, parent, succeed, fail, undefined);
    this.submit(call, DEFAULT_TIMEOUT_MS, ahead);
    // Earlier calls may be waiting only for a microtask, which cannot run while this call blocks.
    if (!call.isSent) this.onCapacity();
    waitSync(call, link);
    if (failure !== undefined) throw failure;
    return result;
  }

  stream(name: string, args: readonly unknown[], options?: CallOptions): AsyncGenerator<unknown, void, void> {
    return new RemoteStream(() => {
      const call = new PendingCall(this, name, args, options, currentActiveCall(), ignore, ignore, undefined);
      call.incoming = new IncomingStream(call, this.connection.link);
      if (options?.windowBytes !== undefined) call.incoming.widen(options.windowBytes);
      this.submit(call, Infinity);
      return call.incoming;
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async close(): Promise<void> {
    const { connection } = this;
    // User code may call `close` while its arguments are being encoded, which would free the buffer in use.
    if (connection.isEncoding) await Promise.resolve();
    connection.cancelAll(new CellError("CANCELLED", `the client of ${this.service} was closed`));
    connection.link.close();
    await connection.closed;
  }

  onCapacity(): void {
    while (this.waiting.size > 0 && this.hasCapacity) {
      const [call] = this.waiting;
      this.waiting.delete(call!);
      this.connection.send(call!);
    }
  }

  onDraining(error: CellError): void {
    for (const call of [...this.waiting]) call.fail(error);
    this.toldDraining?.(error);
  }

  forget(call: PendingCall): void {
    if (!call.isSent) this.waiting.delete(call);
    this.connection.forget(call);
  }

  extend({ id }: PendingCall, extraMs: number): void {
    // Ignore a refusal to extend the deadline, as from a draining server. The call then fails at its original
    // deadline.
    this.reflect("extend", Reflection.extend, [id, extraMs === Infinity ? null : Math.ceil(extraMs)]).catch(ignore);
  }

  private get hasCapacity(): boolean {
    return this.connection.hasCapacity(this.setup.server?.connectionCallsMax ?? DEFAULT_LIMITS.connectionCallsMax);
  }

  /**
   * The fast path: immediately sends the request of a call without options or parent, if it needs only its arguments.
   */
  private sendAhead(name: string, args: readonly unknown[]): Ahead {
    const { connection } = this;
    const method = this.setup.remembered(name);
    if (method === undefined || !method.isPlain || this.timeoutMs !== undefined) return undefined;
    if (connection.drainingError !== undefined || this.waiting.size > 0 || !this.hasCapacity) return undefined;
    return connection.sendAhead(method, args) ?? true;
  }

  private submit(call: PendingCall, provisionalTimeoutMs: number, ahead?: Ahead): void {
    const method = this.setup.known(call.name);
    call.method = method;
    if (this.observer !== undefined) call.timedAt = this.observer.onBegin();
    call.begin(method === undefined ? provisionalTimeoutMs : method.defaultTimeoutMs);
    if (ahead === true) return this.connection.follow(call);
    if (ahead !== undefined) return call.fail(ahead);
    if (method !== undefined) return this.sendOrWait(call);
    call.hold();
    call.context = keepContext();
    void this.prepare(call);
  }

  /** Waits until the method is known. */
  private async prepare(call: PendingCall): Promise<void> {
    try {
      const method = await this.setup.method(call.name);
      if (call.isOver) return;
      call.prepare(method);
    } catch (thrown) {
      return call.fail(notStarted(thrown as CellError));
    }
    this.sendOrWait(call);
  }

  private sendOrWait(call: PendingCall): void {
    const { connection, waiting } = this;
    if (call.isOver) return;
    if (call.method!.resultStream !== (call.incoming !== undefined)) call.fail(notStarted(this.wrongUse(call)));
    else if (connection.drainingError !== undefined) call.fail(connection.drainingError);
    else if (waiting.size === 0 && this.hasCapacity) connection.send(call);
    else if (waiting.size < WAITING_CALLS_MAX) {
      waiting.add(call);
      call.hold();
      if (call.method!.streamParam !== -1) call.context = keepContext();
      // A call that waits only because another request is being written is sent when that is done.
      if (waiting.size === 1) queueMicrotask(() => this.onCapacity());
    } else {
      call.fail(
        notStartedError(
          "RESOURCE_EXHAUSTED",
          `calling ${this.service}: ${WAITING_CALLS_MAX} calls wait for room already`,
          { retryable: true, data: { limit: "WAITING_CALLS_MAX" } },
        ),
      );
    }
  }

  private wrongUse({ name, incoming }: PendingCall): CellError {
    return new CellError(
      "INVALID_ARGUMENT",
      incoming === undefined
        ? `${this.service}.${name} returns a stream: it is called with stream(), not call()`
        : `${this.service}.${name} returns a single value: it is called with call(), not stream()`,
    );
  }

  /**
   * Calls a reserved method. Several calls may wait for the answer, so it has no parent call and is not cancelled with
   * the first of them.
   */
  private reflect(
    name: string,
    index: number,
    args: unknown[],
    isBackground = false,
    timeoutMs = REFLECTION_TIMEOUT_MS,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const limitMs = pathTimeoutMs(timeoutMs, "call", this.pathRttMs);
      const options = { timeoutMs: isBackground ? Infinity : limitMs };
      const call = new PendingCall(this, name, args, options, undefined, resolve, reject, undefined);
      call.method = reservedMethod(name, index);
      call.begin(limitMs);
      if (isBackground) this.connection.background = call;
      // Defer the request if user code, such as a getter, has triggered it while another request is being encoded.
      if (this.connection.isEncoding) queueMicrotask(() => this.sendReflection(call));
      else this.sendReflection(call);
    });
  }

  private sendReflection(call: PendingCall): void {
    const { connection } = this;
    if (call.isOver) return;
    if (connection.drainingError !== undefined) call.fail(connection.drainingError);
    else connection.send(call);
  }
}

function ignore(): void {}

/** Whether a call inherits nothing from the code that makes it. */
function isPlain(parent: ActiveCall | undefined): boolean {
  return parent === undefined && currentTurns(parent) === undefined;
}
