import { CellError, type Code, withReason } from "../../base/mod.ts";
import type { Link, Peer } from "../../net/mod.ts";
import type { AsyncLocalStorage } from "node:async_hooks";
import { overtimeMs, type Schema } from "../../schema/mod.ts";
import type { CallerStats } from "../stats/mod.ts";
import { type HttpRequestContext, parseHttpRequest } from "./http_request.ts";
import type { EventStamp, Priority } from "../../net/wire/mod.ts";
import {
  type CallTiming,
  continueTrace,
  isHttpRequest,
  LATE,
  type Span,
  type Tracer,
} from "../call_conventions/mod.ts";
import { hasRoomFor, type OpenSpan, type Step } from "../recording/mod.ts";
import { callerOf } from "./caller_identity.ts";
import {
  IncomingStream,
  type IncomingStreamOwner,
  isStreamSource,
  OutgoingStream,
  type OutgoingStreamOwner,
  PushedStream,
  type QueueEntry,
  type SendWindow,
  type Swept,
  UNFIXED,
} from "../connection/mod.ts";
import type { Delivery, Gated, Sliced, TimeSlicer } from "../admission/mod.ts";
import { type ServedMethod, UNTIMED } from "./served_method.ts";
import type { ServerCall } from "./server_call.ts";
import type { ServerLogEntry } from "./server_options.ts";

/** An HTTP request counts as unanswered if its client disconnects after waiting at least this long. */
const UNANSWERED_MS_MIN = 3000;
const REQUEST_ID = /^[0-9a-f]{16}$/;

/** A nested call or other work that is aborted together with its parent call. */
export interface Child {
  abort(error: CellError): void;
  /** Called when the parent call has been answered, or its deadline was extended. */
  extendDeadline(): void;
}

/** The server of a call. `Server` implements it. */
export interface CallServer {
  readonly schema: Schema;
  readonly tracer: Tracer | undefined;
  readonly slicer: TimeSlicer | undefined;
  unanswered: number;
  log(entry: ServerLogEntry): void;
  requeue(call: ActiveCall, now: number): void;
}

/** The connection that a call has arrived on. `ServerConnection` implements it. */
export interface CallConnection {
  readonly server: CallServer;
  readonly link: Link;
  readonly sendWindow: SendWindow | undefined;
  readonly caller: CallerStats | undefined;
  timing: CallTiming | undefined;
  endedCalls: number;
  callerClaiming(claimed: string | undefined): ServerCall["caller"];
  whenWritable(callback: () => void): void;
  sendResponse(call: ActiveCall, value: unknown): void;
  sendItem(call: ActiveCall, value: unknown): number;
  sendEnd(call: ActiveCall): void;
  sendCredit(call: ActiveCall, bytes: number): void;
  sendCancel(call: ActiveCall): void;
  failCall(call: ActiveCall, thrown: unknown): void;
  refuseCall(call: ActiveCall, reason: CellError): void;
  forget(call: ActiveCall, errorCode: Code | undefined): void;
}

/**
 * One call on the server, from its request to its last answer:
 *
 *     waiting --(key, slice, gate)--> running --(answer, error)--> over
 *        \______________________________\________(shed, cancel, deadline, lost connection)__/
 *
 * Over means that the caller has its answer or is gone. The handler may still run then; whatever it gives is dropped.
 *
 * A call that delivers an event is not over at its deadline while its handler runs, because the agent would then start the
 * next attempt beside it. The handler's signal is aborted, and its outcome is awaited for `overtimeMs`.
 */
export class ActiveCall
  implements Swept, ServerCall, Gated, Sliced, Delivery, IncomingStreamOwner, OutgoingStreamOwner {
  // Rarely used fields are only declared, not initialized: initializing seven of them made each call 50 ns slower.
  /** Items that the caller streams. */
  declare incoming: IncomingStream | undefined;
  /** Items that the handler streams. */
  declare outgoing: OutgoingStream | undefined;
  declare queueEntry: QueueEntry | undefined;
  declare priority: Priority | undefined;
  /** Set if the caller will request this call's timing. */
  declare isTimed: true | undefined;
  /** See `markHealthCheck`. */
  declare isHealthCheck: true | undefined;
  /** The event's metadata, if the call delivers an event. */
  declare event: EventStamp | undefined;
  /** The size of the arguments, if the call may wait for a key. */
  declare private argumentBytes: number | undefined;
  /** The call's place in the queue of its key; see `HandlerOptions.takeTurn`. */
  declare turn: { leave(): void } | undefined;
  /** `Metadata.turns` as it arrived. A keyed call adds its own id. */
  declare turns: string | undefined;
  /** The HTTP request behind the call, as it arrived and as it was parsed. */
  declare http: Uint8Array | undefined;
  declare private parsedHttp: HttpRequestContext | undefined;
  /** `Metadata.requestId` as it arrived. `requestId` checks its form, which most calls never need. */
  declare receivedRequestId: string | undefined;
  /** The time at which the handler started, if the call was queued first. */
  declare ranAt: number | undefined;
  /** The time at which a proxy method sent its first item. */
  declare answeredAt: number | undefined;
  /** When `waitedMs` first saw the caller wait. Calls therefore need not read the clock. */
  declare private seenWaitingAt: number | undefined;
  /** Whether the client of a TCP connection has sent bytes that have no final answer yet, such as a database query. */
  declare awaitsBytes: boolean | undefined;
  /** Set by the handler of a TCP connection. No answer is final during a database transaction. */
  declare isInTransaction: boolean | undefined;
  /** The error code, if the call has failed. */
  declare errorCode: Code | undefined;
  /** The message of that error, for the dashboard's span. */
  declare errorMessage: string | undefined;
  /** The call's trace span, if the server's tracer has sampled it. */
  declare span: Span | undefined;
  /** The call's dashboard span, if it is recorded. */
  declare recorded: OpenSpan | undefined;
  /** The steps of a call that is not recorded, in case it fails or is slow. */
  declare steps: Step[] | undefined;
  declare private abortReason: CellError | undefined;
  /** Set while an event's handler runs beyond its timeout. */
  declare private overtime: { readonly error: CellError; readonly timer: Timer } | undefined;
  declare private controller: AbortController | undefined;
  declare private children: Set<Child> | undefined;
  declare private ownTrace: string | undefined;

  fixedAt: number;
  isOver = false;
  /** Whether the handler was called. After that, no error may be marked as not started. */
  hasStarted = false;
  /** Whether the handler was asynchronous: it returned before its result was ready. */
  hasWaited = false;
  private isRunning = false;
  private args: unknown[] | undefined = undefined;

  constructor(
    readonly connection: CallConnection,
    readonly served: ServedMethod,
    readonly id: number,
    /** The arrival time in milliseconds of `performance.now`; `UNTIMED` if the call is not timed. */
    public arrivedAt: number,
    /** The call's timeout; Infinity if it has none. */
    private limitMs: number,
    readonly receivedTrace: string | undefined,
    /** The service that the caller claims to be. */
    readonly callerService: string | undefined,
  ) {
    this.fixedAt = limitMs === Infinity ? Infinity : UNFIXED;
  }

  get link(): Link {
    return this.connection.link;
  }

  get peer(): Peer {
    return this.link.peer;
  }

  get service(): string {
    return this.connection.server.schema.name;
  }

  get method(): string {
    return this.served.name;
  }

  get deadlineAt(): number {
    if (this.fixedAt === UNFIXED) this.fixDeadline(performance.now());
    return this.fixedAt;
  }

  /** Fixes the deadline, counting from the call's arrival if that is known, or else from `now`. */
  fixDeadline(now: number): void {
    this.fixedAt = (this.arrivedAt === UNTIMED ? now : this.arrivedAt) + this.limitMs;
  }

  /**
   * Whether the call has no deadline: either none was set, or the call has been answered and only background work
   * continues.
   */
  private get isEndless(): boolean {
    return (this.isOver && this.abortReason === undefined) || this.deadlineAt === Infinity;
  }

  /** Extends the deadline by `extraMs`, or removes it if that is undefined. The method's own timeout still applies. */
  extend(extraMs: number | undefined): void {
    const limitMs = this.served.timeoutMs(extraMs === undefined ? undefined : this.limitMs + extraMs);
    if (!(limitMs > this.limitMs)) return;
    this.fixedAt = this.deadlineAt + limitMs - this.limitMs;
    this.limitMs = limitMs;
    this.connection.server.requeue(this, performance.now());
    this.extendChildren();
  }

  private extendChildren(): void {
    if (this.children !== undefined) { for (const child of this.children) child.extendDeadline(); }
  }

  /** A view of this call as if it had been answered: the same caller and trace, without the deadline and the cancellation. */
  asAnswered(): ActiveCall {
    const answered = {
      isOver: true,
      ownTrace: this.trace,
      abortReason: undefined,
      overtime: undefined,
      controller: undefined,
      children: undefined,
      turns: undefined,
    };
    return Object.assign(Object.create(this), answered);
  }

  get deadline(): number | undefined {
    return this.isEndless ? undefined : performance.timeOrigin + this.deadlineAt;
  }

  remainingMs(): number {
    return this.isEndless ? Infinity : Math.max(0, this.deadlineAt - performance.now());
  }

  get signal(): AbortSignal {
    if (this.controller === undefined) {
      this.controller = new AbortController();
      const reason = this.overtime?.error ?? this.abortReason;
      if (reason !== undefined) this.controller.abort(reason);
    }
    return this.controller.signal;
  }

  get caller(): ServerCall["caller"] {
    return this.connection.callerClaiming(this.callerService);
  }

  /** The service that the caller has proved or claimed to be. Unlike `caller`, it never looks at the caller's process. */
  get namedCaller(): string | undefined {
    return callerOf(this.link.peer, this.callerService).service;
  }

  get request(): HttpRequestContext | undefined {
    return this.http && (this.parsedHttp ??= parseHttpRequest(this.http));
  }

  get requestId(): string | undefined {
    return REQUEST_ID.test(this.receivedRequestId ?? "") ? this.receivedRequestId : undefined;
  }

  get trace(): string {
    // If there is a tracer, it has already made the sampling decision when the call arrived.
    const sampled = this.connection.server.tracer === undefined ? undefined : false;
    return this.ownTrace ??= this.span?.traceparent ?? continueTrace(this.receivedTrace, sampled);
  }

  addStep(step: Step): void {
    if (this.recorded !== undefined) this.recorded.addStep(step);
    else if (!this.isOver && hasRoomFor(step, this.steps?.length ?? 0)) (this.steps ??= []).push(step);
  }

  /** Registers a nested call, to be aborted with this call. */
  adopt(child: Child): void {
    (this.children ??= new Set()).add(child);
  }

  /** Unregisters a nested call that has ended. */
  release(child: Child): void {
    this.children?.delete(child);
  }

  /** Runs the handler with `args`, now or after queueing. `bytes` is their encoded size. */
  begin(args: unknown[], bytes: number): void {
    const { streamParam, method, proxyKind } = this.served;
    if (method.resultStream === true) this.outgoing = new OutgoingStream(this, proxyKind && this.connection.sendWindow);
    if (streamParam !== -1) args[streamParam] = this.incoming = new IncomingStream(this, this.connection.link);
    this.args = args;
    if (this.event === undefined) return this.onKeyFree(bytes);
    this.argumentBytes = bytes;
    this.hold();
    this.served.sequencer.enter(this, this.event.id, args[0]);
  }

  onKeyFree(bytes = this.argumentBytes!): void {
    const { takeTurn } = this.served;
    if (takeTurn === undefined) return this.onTurn(bytes);
    this.argumentBytes = bytes;
    takeTurn(this, this.args!);
  }

  /** Lets the call go on to the limits of its method, when no other call has its key. */
  onTurn(bytes = this.argumentBytes!): void {
    const { slicer } = this.connection.server;
    if (slicer !== undefined && slicer.isBusy) slicer.add(this, bytes);
    else this.proceed();
  }

  proceed(): void {
    const { gate } = this.served;
    if (gate === undefined) this.run();
    else gate.enter(this);
  }

  hold(): void {
    if (this.arrivedAt === UNTIMED) this.arrivedAt = this.served.lateArrival();
    this.ranAt = this.arrivedAt;
  }

  shed(error: CellError): void {
    this.connection.refuseCall(this, error);
  }

  run(): void {
    this.hasStarted = this.isRunning = true;
    if (this.ranAt !== undefined) {
      this.ranAt = performance.now();
      if (this.event !== undefined) {
        if (this.served.sequencer.hasSucceeded(this.event.id)) return this.handlerDone(undefined);
        this.restartDeadline(this.ranAt);
      }
    }
    let result: unknown;
    try {
      result = runAs(this, invoke);
      if (this.served.method.resultStream === true) {
        if (result instanceof PushedStream) return this.follow(result);
        runAs(this, () => this.pump(result)).then(
          (ended) => this.streamDone(ended),
          (thrown) => this.handlerFailed(thrown),
        );
        return;
      }
      if (isThenable(result)) {
        const thenable = result;
        // A custom thenable may throw, resolve twice, or start its work in `then`. So wrap it, in this call's context.
        if (!isPlainPromise(thenable)) return this.wait(runAs(this, () => Promise.resolve(thenable)));
        if (Bun.peek.status(thenable) !== "fulfilled") return this.wait(thenable);
        // The async function has finished synchronously. Reading its result directly saves 60 ns.
        result = Bun.peek(thenable);
      }
    } catch (thrown) {
      return this.handlerFailed(thrown);
    }
    this.handlerDone(result);
  }

  /** An event's timeout counts from the start of its handler, so that time in a queue cannot fail it. */
  private restartDeadline(now: number): void {
    this.fixedAt = now + this.limitMs;
    if (this.queueEntry !== undefined) this.connection.server.requeue(this, now);
  }

  private get hasKeptVisitorWaiting(): boolean {
    // Exclude uploads, where the handler may be waiting for the HTTP client.
    return this.served.proxyKind === "http" && this.incoming === undefined && this.answeredAt === undefined &&
      this.arrivedAt !== UNTIMED &&
      performance.now() - this.arrivedAt >= UNANSWERED_MS_MIN;
  }

  /** Ends the call before its handler gave an answer: `error` is what the handler's signal and streams report. */
  abort(error: CellError, isError = true): void {
    if (this.isOver) return;
    this.abortReason = error;
    this.errorMessage = error.message;
    if (this.isRunning) this.served.abandoned++;
    else if (!this.hasStarted && !this.served.gate?.withdraw(this)) {
      this.connection.server.slicer?.queue.withdraw(this, performance.now());
    }
    const hasCallerLeft = error.code === "CANCELLED" && error.cause !== LATE;
    // Cancelling is the normal way to end an endless stream.
    const isBlameless = this.served.proxyKind === undefined
      ? hasCallerLeft && this.outgoing !== undefined
      : hasCallerLeft || this.answeredAt !== undefined;
    if (hasCallerLeft && this.hasKeptVisitorWaiting) this.connection.server.unanswered++;
    this.close(isError && !isBlameless ? (error.cause === LATE ? LATE : error).code : undefined);
    this.incoming?.fail(error);
    this.interruptHandler(error);
    if (!this.hasStarted) this.turn?.leave();
    if (this.event === undefined) return;
    if (!this.hasStarted) this.releaseKey(this.event);
    else if (this.isRunning) this.served.sequencer.abandon(this, performance.now());
  }

  /** Aborts the handler's signal and its nested calls. */
  private interruptHandler(error: CellError): void {
    this.controller?.abort(error);
    const { children } = this;
    this.children = undefined;
    for (const child of children ?? []) child.abort(error);
  }

  /** Releases an event's key. It warns if the event never started, because an earlier handler still blocks the key. */
  private releaseKey({ id }: EventStamp): void {
    const { sequencer } = this.served;
    if (sequencer.isBehind(this)) {
      const message = `${this.method}: the event ${id} could not start, since an earlier event of its key still runs`;
      this.connection.server.log({ level: "warn", message });
    }
    sequencer.leave(this);
  }

  onDeadline(): void {
    const stuckMs = this.event === undefined || this.hasStarted
      ? undefined
      : this.served.sequencer.stuckMs(this, this.served.gate?.limit ?? Infinity, performance.now());
    const error = this.lateError(stuckMs);
    if (this.event === undefined || !this.isRunning) return this.connection.refuseCall(this, error);
    const waitMs = overtimeMs(this.limitMs);
    const timer = setTimeout(() => this.connection.refuseCall(this, this.lateError(waitMs)), waitMs).unref();
    this.overtime = { error, timer };
    this.interruptHandler(error);
  }

  private lateError(stuckMs: number | undefined): CellError {
    const error = new CellError(
      "DEADLINE_EXCEEDED",
      `${this.service}.${this.method} did not answer within ${Math.round(this.limitMs)} ms`,
      stuckMs === undefined ? {} : { data: { stuckMs } },
    );
    return withReason(error, { kind: "late", service: this.service });
  }

  grantCredit(bytes: number): void {
    this.connection.sendCredit(this, bytes);
  }

  onReturn(): void {
    this.connection.sendCancel(this);
  }

  whenWritable(callback: () => void): void {
    this.connection.whenWritable(callback);
  }

  sendItem(value: unknown): number {
    if (this.served.proxyKind !== undefined) this.answeredAt ??= performance.now();
    if (this.awaitsBytes && !this.isInTransaction) {
      this.awaitsBytes = false;
      this.seenWaitingAt = undefined;
    }
    return this.connection.sendItem(this, value);
  }

  /** See `ServerStats.longestCallMs`. */
  waitedMs(now: number): number {
    const hasEnd = !this.served.hasStreams || isHttpRequest(this.method);
    if (hasEnd && this.arrivedAt !== UNTIMED) return now - this.arrivedAt;
    return hasEnd || this.awaitsBytes ? now - (this.seenWaitingAt ??= now) : 0;
  }

  /** Ends the call, after its last frame was sent or the caller has gone. */
  close(errorCode: Code | undefined): void {
    if (errorCode !== undefined) this.errorCode = errorCode;
    this.isOver = true;
    this.args = undefined;
    this.connection.forget(this, errorCode);
    this.outgoing?.stop();
    if (this.abortReason !== undefined) return;
    this.incoming?.end();
    this.extendChildren();
  }

  /** Sends what the handler's stream yields; true when it ended by itself. */
  private async pump(result: unknown): Promise<boolean> {
    const source = await result;
    if (!isStreamSource(source)) {
      throw new CellError("INTERNAL", `${this.method} is declared to return a stream and returned ${typeof source}`);
    }
    return this.outgoing!.run(source);
  }

  private follow(source: PushedStream): void {
    this.outgoing!.follow(
      source,
      (ended, error) => error === undefined ? this.streamDone(ended) : this.handlerFailed(error),
    );
  }

  /** Waits for the result of an asynchronous handler. */
  private wait(promise: Promise<unknown>): void {
    this.hasWaited = true;
    this.served.onWait();
    if (this.arrivedAt === UNTIMED) this.arrivedAt = this.served.lateArrival();
    else this.connection.server.slicer?.spend(performance.now() - (this.ranAt ?? this.arrivedAt));
    promise.then((value) => this.handlerDone(value), (thrown) => this.handlerFailed(thrown));
  }

  private streamDone(ended: boolean): void {
    this.settled();
    if (ended && !this.isOver) this.connection.sendEnd(this);
    this.makeWay();
  }

  private handlerDone(value: unknown): void {
    this.settled();
    if (this.overtime === undefined && this.abortReason === undefined) this.answer(value);
    else this.answerLate(value);
    this.makeWay();
  }

  /**
   * Handles a result that comes after the handler was told to stop. A handler that has taken its signal may have returned
   * because of it, with half of its work done, so that attempt has failed.
   */
  private answerLate(value: unknown): void {
    if (this.event === undefined) return;
    if (this.controller !== undefined) return this.overtime && this.connection.refuseCall(this, this.overtime.error);
    if (this.isOver) this.served.sequencer.noteLateSuccess(this.event.id);
    else this.answer(value);
  }

  private answer(value: unknown): void {
    if (this.isOver) return;
    if (this.link.writable) this.connection.sendResponse(this, value);
    else this.connection.whenWritable(() => this.answer(value));
  }

  private handlerFailed(thrown: unknown): void {
    this.settled();
    if (this.overtime !== undefined) this.connection.refuseCall(this, this.overtime.error);
    else if (!this.isOver) this.connection.failCall(this, thrown);
    this.makeWay();
  }

  /** Releases the concurrency slot and the key, so that waiting calls can run. */
  private makeWay(): void {
    this.served.gate?.leave();
    this.turn?.leave();
    if (this.event !== undefined) this.served.sequencer.leave(this);
  }

  /**
   * Records that the handler has returned, thrown or ended its stream. The answer is sent before another call gets its
   * slot.
   */
  private settled(): void {
    this.isRunning = false;
    if (this.overtime !== undefined) clearTimeout(this.overtime.timer);
    if (this.abortReason !== undefined) this.served.abandoned--;
  }

  /** Returns the call's arguments for `invoke` and drops the reference to them, so it may be called only once. */
  takeArgs(): unknown[] {
    const { args } = this;
    this.args = undefined;
    return args!;
  }
}

/** Holds the current call. It is created on first use, because a pure client does not need it. */
let storage: AsyncLocalStorage<ActiveCall> | undefined;

/** Runs a function with `call` as the current call, for it and all asynchronous work that it starts. */
export function runAs<R>(call: ActiveCall, run: (call: ActiveCall) => R): R {
  storage ??= new (process.getBuiltinModule("node:async_hooks").AsyncLocalStorage)();
  return storage.run(call, run, call);
}

/**
 * Runs a function without a current call. Use it for work that several callers share, which must not be cancelled with
 * the first one's call.
 */
export function outsideCalls<R>(run: () => R): R {
  return storage === undefined ? run() : storage.exit(run);
}

/** Returns the current call with its internals, for nested calls that inherit from it. */
export function currentActiveCall(): ActiveCall | undefined {
  return storage?.getStore();
}

function invoke(call: ActiveCall): unknown {
  const { fn, self } = call.served.handler;
  const args = call.takeArgs() as never[];
  // Use `call` for a single argument, because `apply` copies the arguments and hides the function from the optimizing
  // compiler.
  return args.length === 1 ? fn.call(self, args[0]!) : fn.apply(self, args);
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" && value !== null && typeof (value as { then?: unknown }).then === "function";
}

const { then } = Promise.prototype;

/** Whether a thenable is a native promise with the standard `then`. A subclass could start its work in `then`. */
function isPlainPromise(value: PromiseLike<unknown>): value is Promise<unknown> {
  return value.then === then && value instanceof Promise;
}
