import { CellError, withReason } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import { CANCEL_LATE, CANCEL_OVERTAKEN, type Priority } from "../../net/wire/mod.ts";
import { type ActiveCall, type Child, currentTurns, outsideCalls, runAs } from "../server/mod.ts";
import {
  type Context,
  type DeadlineQueue,
  IncomingStream,
  type IncomingStreamOwner,
  isStreamSource,
  OutgoingStream,
  type OutgoingStreamOwner,
  type QueueEntry,
  type SendWindow,
  type StreamSource,
  type Swept,
  SWEPT_FROM_MS,
  UNFIXED,
} from "../connection/mod.ts";
import { type CallObserver, type FailedCall, type RunningCall, UNOBSERVED } from "./call_observer.ts";
import { LATE, notStarted, OVERTAKEN, readTraceparent, type Span, TIMEOUT_MS_MAX } from "../call_conventions/mod.ts";
import type { OpenSpan } from "../recording/mod.ts";
import type { CallOptions } from "./call_options.ts";
import type { ClientMethod } from "./method_descriptor.ts";

/** The connection that a call is sent over. `ClientConnection` implements it. */
export interface CallConnection {
  readonly link: Link;
  readonly deadlines: DeadlineQueue;
  readonly sendWindow: SendWindow | undefined;
  whenWritable(callback: () => void): void;
  sendItem(call: PendingCall, value: unknown): number;
  sendEnd(call: PendingCall): void;
  sendCredit(call: PendingCall, bytes: number): void;
  sendCancel(call: PendingCall, reason?: number): void;
}

/** The client that a call belongs to. */
export interface PendingCallOwner {
  readonly connection: CallConnection;
  /** The server's name, as far as it is known. */
  readonly service: string;
  /** The deadline of every call that sets none. */
  readonly timeoutMs: number | undefined;
  readonly observer: CallObserver | undefined;
  /** Removes a call that has ended. */
  forget(call: PendingCall): void;
  /** Tells the server that a sent call has this much more time; Infinity for no limit. */
  extend(call: PendingCall, extraMs: number): void;
}

/**
 * Handles failed calls, for example by retrying, before their callers see the error. One object serves any number of
 * calls.
 */
export interface Fallback {
  /** Returns the outcome that replaces the error. It runs in the context of the parent call, if any. */
  takeOver(error: CellError, call: FailedCall): Promise<unknown>;
}

/**
 * One call on the client, from `call` to its last answer:
 *
 *     waiting --(method known, slot, link writable)--> sent --(answer, error)--> over
 *        \_______________________________________________\____(cancel, deadline, lost connection)__/
 *
 * A call that is over while waiting certainly did not start, and its error says so with `data.started === false`.
 *
 * It is one class without a base: constructing it and its base took 50 ns more.
 */
export class PendingCall implements Swept, Child, RunningCall, IncomingStreamOwner, OutgoingStreamOwner {
  // Rarely used fields are only declared, not initialized: initializing five of them made each call 50 ns slower.
  /** Items that the server streams. */
  declare incoming: IncomingStream | undefined;
  /** Items that the caller streams. */
  declare outgoing: OutgoingStream | undefined;
  /** The caller's async context, in which its stream runs if the request is sent later by other code. */
  declare context: Context | undefined;
  declare answeredAt: number | undefined;
  declare queueEntry: QueueEntry | undefined;
  /** Notifies the hedged attempt when this call ends. */
  declare private onOver: ((error: CellError | undefined) => void) | undefined;
  /** The call's trace span, if its parent call is sampled. */
  declare private span: Span | undefined;
  /** The call's dashboard span, if its parent call is recorded. */
  declare recorded: OpenSpan | undefined;
  /** See `Metadata.turns`. */
  declare turns: string | undefined;
  declare private signal: AbortSignal | undefined;
  /** The timeout from the call's or the client's options, if any. */
  declare private givenMs: number | undefined;

  id = 0;
  timedAt = UNOBSERVED;
  /**
   * The link's `committedBytes` at the end of the request. Once that many bytes are sent, the server may have started
   * the call.
   */
  endOffset = 0;
  method: ClientMethod | undefined = undefined;
  isSent = false;
  isOver = false;
  fixedAt = UNFIXED;
  /** The call's timeout; Infinity if it has none. */
  private limitMs = Infinity;
  /**
   * The time from which the call's timeout counts. It is when the call was made, unless the periodic `DeadlineSweep`
   * set the deadline later.
   */
  private startedAt = 0;
  /** Whether the call had to wait before its request was sent. */
  private hasWaited = false;

  constructor(
    private readonly client: PendingCallOwner,
    readonly name: string,
    readonly args: readonly unknown[],
    readonly options: CallOptions | undefined,
    /** The parent: the incoming call whose handler makes this call. */
    private readonly parent: ActiveCall | undefined,
    private readonly resolve: (value: unknown) => void,
    private readonly reject: (error: CellError) => void,
    private readonly fallback: Fallback | undefined,
  ) {
    const turns = currentTurns(parent);
    if (turns !== undefined) this.turns = turns;
  }

  get link(): Link {
    return this.client.connection.link;
  }

  /** The `traceparent` to send: that of the call's own span, or else from its options or its parent call. */
  get trace(): string | undefined {
    return this.span?.traceparent ?? this.options?.trace ?? this.parent?.trace;
  }

  get requestId(): string | undefined {
    return this.options?.requestId ?? this.parent?.receivedRequestId;
  }

  get priority(): Priority | undefined {
    return this.options?.priority ?? this.parent?.priority;
  }

  get hasStreams(): boolean {
    return this.method !== undefined && (this.method.resultStream || this.method.streamParam !== -1);
  }

  get canBeHedged(): boolean {
    return this.fallback !== undefined && !this.isOver && !this.hasStreams;
  }

  get isUnread(): boolean {
    return this.outgoing === undefined;
  }

  get deadlineAt(): number {
    if (this.fixedAt === UNFIXED) this.fixDeadline(performance.now());
    return this.fixedAt;
  }

  /**
   * Sets up everything that can cancel the call: the caller's signal, the deadline, and the end of the parent call.
   * `defaultMs` is the timeout if no option sets one.
   */
  begin(defaultMs: number): void {
    const { parent, options } = this;
    const givenMs = options?.timeoutMs ?? this.client.timeoutMs;
    const signal = options?.signal;
    if (parent?.span !== undefined) this.span = parent.span.call(this.client.service, this.name);
    if (parent?.recorded !== undefined) this.recorded = parent.recorded.call(this.client.service, this.name);
    if (givenMs !== undefined) {
      if (!(givenMs >= 0)) {
        return this.fail(
          new CellError("INVALID_ARGUMENT", `calling ${this.name}: timeoutMs is a number from 0 on, found ${givenMs}`),
        );
      }
      this.givenMs = givenMs;
    }
    if (signal !== undefined) {
      this.signal = signal;
      if (signal.aborted) return this.handleEvent();
      signal.addEventListener("abort", this);
    }
    const isNested = parent !== undefined && !parent.isOver;
    if (isNested) parent.adopt(this);
    this.limit(givenMs ?? defaultMs);
    if (isNested || (this.limitMs < SWEPT_FROM_MS && !this.isOver)) this.enqueue();
  }

  /** Records that the request must wait, and starts watching its deadline. */
  hold(): void {
    this.hasWaited = true;
    if (this.queueEntry === undefined && !this.isOver) this.enqueue();
  }

  /** Sets the method of a call that has waited for the schema, and applies the method's timeout. */
  prepare(method: ClientMethod): void {
    this.method = method;
    if (this.givenMs !== undefined) return;
    const { startedAt } = this;
    this.client.connection.deadlines.remove(this);
    this.limit(method.defaultTimeoutMs);
    this.enqueue(startedAt);
  }

  fixDeadline(now: number): void {
    const { parent } = this;
    this.startedAt = now;
    const ownAt = now + this.limitMs;
    this.fixedAt = parent === undefined || parent.isOver ? ownAt : Math.min(ownAt, parent.deadlineAt);
  }

  get ownDeadlineAt(): number {
    return this.deadlineAt === Infinity ? Infinity : this.startedAt + this.limitMs;
  }

  extendDeadline(): void {
    const { fixedAt: before, client } = this;
    this.fixDeadline(this.startedAt);
    if (this.fixedAt === before) return;
    client.connection.deadlines.remove(this);
    client.connection.deadlines.add(this, performance.now());
    if (this.isSent) client.extend(this, this.fixedAt - before);
  }

  get madeAt(): number {
    if (this.timedAt > 0) return this.timedAt;
    if (this.startedAt === 0) this.startedAt = performance.now();
    return this.startedAt;
  }

  /**
   * Returns the timeout to send in the request, in whole milliseconds and at least 1. Undefined if there is none or if
   * it is the servers' default; omitting that saves 60 ns.
   */
  sentDeadlineMs(): number | undefined {
    const { fixedAt, limitMs } = this;
    if (fixedAt === Infinity) return undefined;
    if (fixedAt === UNFIXED) {
      return this.givenMs === undefined && this.method!.timeoutMs === undefined ? undefined : Math.ceil(limitMs);
    }
    return Math.max(1, Math.ceil(fixedAt - (this.hasWaited ? performance.now() : this.startedAt)));
  }

  succeed(value: unknown): void {
    if (!this.close(undefined)) return;
    this.incoming?.end();
    this.resolve(value);
  }

  fail(error: CellError): void {
    if (!this.close(error)) return;
    this.incoming?.fail(error);
    if (this.fallback === undefined) this.reject(error);
    else this.resolve(this.takenOver(this.fallback, error));
  }

  beginHedge<T>(attempt: () => T, onOver: (error: CellError | undefined) => void): T {
    this.onOver = onOver;
    return this.inContext(attempt);
  }

  yieldToHedge(answer: Promise<unknown>, isError: boolean): void {
    if (this.isOver) return;
    if (this.isSent) this.client.connection.sendCancel(this, isError ? 0 : CANCEL_OVERTAKEN);
    this.close(OVERTAKEN);
    this.resolve(answer);
  }

  /** Ends the call on both sides. */
  abort(error: CellError): void {
    if (this.isOver) return;
    const { isSent } = this;
    // Send the cancel before freeing the slot, or a waiting call could reach the server while the slot is still taken
    // there.
    if (isSent) this.client.connection.sendCancel(this, cancelReasonOf(error));
    this.fail(isSent ? error : notStarted(error));
  }

  onDeadline(): void {
    const waitedMs = Math.round(this.fixedAt - this.startedAt);
    const { service } = this.client;
    const error = new CellError("DEADLINE_EXCEEDED", `${service}.${this.name} did not answer within ${waitedMs} ms`);
    this.abort(withReason(error, { kind: "late", service }));
  }

  /** The caller's signal aborted. */
  handleEvent(): void {
    const message = `the call to ${this.client.service}.${this.name} was cancelled`;
    this.abort(new CellError("CANCELLED", message, { cause: this.signal?.reason }));
  }

  grantCredit(bytes: number): void {
    this.client.connection.sendCredit(this, bytes);
  }

  onReturn(): void {
    if (this.isOver) return;
    if (this.isSent) this.client.connection.sendCancel(this);
    this.close(undefined);
  }

  whenWritable(callback: () => void): void {
    this.client.connection.whenWritable(callback);
  }

  sendItem(value: unknown): number {
    return this.client.connection.sendItem(this, value);
  }

  /** Returns the arguments to encode, with undefined in place of the stream, which is sent after the request. */
  encodableArgs(): readonly unknown[] {
    const { streamParam } = this.method!;
    return streamParam === -1 ? this.args : this.args.with(streamParam, undefined);
  }

  /** Returns the stream argument, if the method has one. Throws INVALID_ARGUMENT if it is not iterable. */
  source(): StreamSource | undefined {
    const { streamParam, name } = this.method!;
    if (streamParam === -1) return undefined;
    const source = this.args[streamParam];
    if (isStreamSource(source)) return source;
    const found = source === null ? "null" : typeof source;
    const message = `calling ${name}: args[${streamParam}]: expected an AsyncIterable, found ${found}`;
    throw new CellError("INVALID_ARGUMENT", message);
  }

  /** Sends the caller's stream until it ends, the server has enough, or it breaks. */
  pump(source: StreamSource): void {
    const { context } = this;
    void (context === undefined ? this.send(source) : context(() => this.send(source)));
  }

  private async send(source: StreamSource): Promise<void> {
    this.outgoing = new OutgoingStream(this, this.method!.isProxy ? this.client.connection.sendWindow : undefined);
    try {
      if (await this.outgoing.run(source)) this.client.connection.sendEnd(this);
    } catch (thrown) {
      if (thrown instanceof CellError) return this.abort(thrown);
      const cause = thrown instanceof Error ? thrown : new Error(String(thrown));
      const message =
        `the call to ${this.client.service}.${this.name} was cancelled: its stream threw: ${cause.message}`;
      this.abort(new CellError("CANCELLED", message, { cause }));
    }
  }

  /** Marks the call as ended and unregisters it everywhere. Returns false if it had already ended. */
  private close(error: CellError | undefined): boolean {
    if (this.isOver) return false;
    this.isOver = true;
    this.signal?.removeEventListener("abort", this);
    this.parent?.release(this);
    this.outgoing?.stop();
    if (this.timedAt !== UNOBSERVED) this.client.observer!.onEnd(this, error);
    this.client.forget(this);
    this.span?.end(error?.code);
    if (this.parent !== undefined) this.record(this.parent, error);
    this.onOver?.(error);
    return true;
  }

  /** Ends the dashboard span of a nested call, or else leaves its times with the parent. */
  private record(parent: ActiveCall, error: CellError | undefined): void {
    const code = error?.code;
    const message = error?.message;
    if (this.recorded !== undefined) return this.recorded.end(code, message);
    const { client: { service }, name, madeAt: startedAtMs } = this;
    const id = readTraceparent(this.span?.traceparent)?.spanId;
    parent.addStep({ kind: "call", id, service, name, startedAtMs, endedAtMs: performance.now(), code, message });
  }

  private limit(timeoutMs: number): void {
    this.limitMs = timeoutMs > TIMEOUT_MS_MAX ? Infinity : timeoutMs;
    this.fixedAt = this.limitMs === Infinity ? Infinity : UNFIXED;
  }

  /** Enters the queue of deadlines; the call's time counts from `startedAt`. */
  private enqueue(startedAt?: number): void {
    const now = performance.now();
    this.fixDeadline(startedAt ?? now);
    this.client.connection.deadlines.add(this, now);
  }

  /** Runs the fallback in the caller's context, and not in that of the frame or timer that detected the failure. */
  private async takenOver(fallback: Fallback, error: CellError): Promise<unknown> {
    await Promise.resolve();
    return this.inContext(() => fallback.takeOver(error, this));
  }

  /** Runs a function in the caller's async context. */
  private inContext<T>(run: () => T): T {
    const { context, parent } = this;
    if (context !== undefined) return context(run);
    return parent === undefined ? outsideCalls(run) : runAs(parent, run);
  }
}

function cancelReasonOf({ code, cause }: CellError): number {
  return cause === OVERTAKEN ? CANCEL_OVERTAKEN : cause === LATE || code === "DEADLINE_EXCEEDED" ? CANCEL_LATE : 0;
}
