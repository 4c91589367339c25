import { CellError, type Code, pathTimeoutMs, unserved } from "../../base/mod.ts";
import { countStreamGarbage, type Link, type LinkReceiver, lossReason } from "../../net/mod.ts";
import {
  Cursor,
  Flag,
  type Frame,
  type Goaway,
  type GoawayReason,
  Kind,
  readGoaway,
  readUint,
} from "../../net/wire/mod.ts";
import {
  CallTable,
  DeadlineQueue,
  DeadlineSweep,
  DeadPeerDetector,
  KeepAlive,
  type KeepAliveOwner,
  SendWindow,
  type StreamSource,
  UNFIXED,
  WINDOW_PING_ID,
} from "../connection/mod.ts";
import { ClientFrames, type ClientFramesOwner } from "./frame_writer.ts";
import type { ClientMethod } from "./method_descriptor.ts";
import { DEFAULT_LIMITS, type LoadReport, notStarted, readError } from "../call_conventions/mod.ts";
import type { CallConnection, PendingCall } from "./pending_call.ts";

/** The error code for calls left unanswered by a goaway, by the goaway's reason. */
const GOAWAY_CODES: { [reason in GoawayReason]: Code } = {
  draining: "UNAVAILABLE",
  idle: "UNAVAILABLE",
  done: "UNAVAILABLE",
  limit: "RESOURCE_EXHAUSTED",
  permission: "PERMISSION_DENIED",
  protocol: "INTERNAL",
};

/** The callbacks of a `ClientConnection` for events that concern more than one call. */
export interface ClientConnectionOwner extends ClientFramesOwner {
  readonly answerBytesMax: number;
  /** Called when the connection may have room to send a waiting call. */
  onCapacity(): void;
  /** No further call can be sent. */
  onDraining(error: CellError): void;
}

/** A client's side of a link: the calls that were sent, and every frame from and to the server. */
export class ClientConnection implements CallConnection, LinkReceiver, KeepAliveOwner {
  readonly deadlines = new DeadlineQueue();
  readonly load: { -readonly [field in keyof LoadReport]: number } = { inFlight: 0, latencyMicros: 0 };
  /** How many load reports have come. */
  reports = 0;
  /** A call that does not keep the process alive. Set this field before the call is sent. */
  background: PendingCall | undefined = undefined;
  readonly closed: Promise<CellError | undefined>;
  /** Why no further call can be sent; undefined while calls can be. */
  drainingError: CellError | undefined;

  /** The calls that were sent and are not yet answered, by call id. */
  private readonly calls = new CallTable<PendingCall>();
  private readonly sweep = new DeadlineSweep(this.deadlines, () => this.calls.values());
  private waitingForLink: (() => void)[] = [];
  private readonly deadPeerDetector: DeadPeerDetector | undefined;
  private readonly frames: ClientFrames;
  private readonly keepAlive = new KeepAlive(this, {
    intervalMs: DEFAULT_LIMITS.keepAliveIntervalMs,
    timeoutMs: DEFAULT_LIMITS.keepAliveTimeoutMs,
  });
  private readonly resolveClosed: (error: CellError | undefined) => void;
  private lastCallId = 0;
  private window: SendWindow | undefined;
  private goaway: (Goaway & { lastCallId: number }) | undefined;
  /** Why the link is closed; undefined while it is open. */
  private lost: CellError | undefined;
  private isReading = false;

  constructor(readonly link: Link, private readonly owner: ClientConnectionOwner) {
    const { promise, resolve } = Promise.withResolvers<CellError | undefined>();
    this.closed = promise;
    this.resolveClosed = resolve;
    this.deadPeerDetector = link.readTcpState && new DeadPeerDetector(this, link);
    this.frames = new ClientFrames(link, owner);
    // Unreference the idle link, so that a script can exit once its calls are answered without closing its connections.
    link.unref();
    void link.stopping?.then((why) => this.onRelayStopping(why));
  }

  get inFlight(): number {
    return this.calls.size;
  }

  /**
   * The send window that the streams of proxy methods share. Undefined for a local peer, where there is no network
   * queue.
   */
  get sendWindow(): SendWindow | undefined {
    if (this.link.peer.kind === "process") return undefined;
    return this.window ??= new SendWindow(() => this.sendPing(WINDOW_PING_ID), () => performance.now());
  }

  get isBusy(): boolean {
    return this.calls.size > 0;
  }

  private get isClosed(): boolean {
    return this.lost !== undefined;
  }

  /**
   * Whether any call other than `background` is waiting for its answer, so that the link must keep the process alive.
   */
  private get isAwaited(): boolean {
    return this.calls.size > (this.background?.isSent ? 1 : 0);
  }

  /** The calls that were sent and have no answer. */
  running(): PendingCall[] {
    return this.calls.values();
  }

  /** Whether a value is being encoded. Frames that user code triggers meanwhile must wait. */
  get isEncoding(): boolean {
    return this.frames.isEncoding;
  }

  /** Whether a frame is being read or written. User code that runs meanwhile cannot make a synchronous call. */
  get isBusyWithFrame(): boolean {
    return this.isReading || this.frames.isEncoding;
  }

  /** Whether one more of at most `callsMax` calls can be sent at once. */
  hasCapacity(callsMax: number): boolean {
    return this.link.writable && this.calls.size < callsMax && !this.frames.isEncoding;
  }

  /** Sends a call's request. Invalid or oversized arguments fail the call, and nothing is sent. */
  send(call: PendingCall): void {
    const id = this.calls.freeId(this.lastCallId);
    let source: StreamSource | undefined;
    try {
      source = call.source();
      call.endOffset = this.link.committedBytes + this.frames.request(call, id);
    } catch (thrown) {
      return call.fail(notStarted(asCellError(thrown)));
    }
    this.lastCallId = id;
    this.enter(call);
    this.link.commit();
    if (source !== undefined && !call.isOver) call.pump(source);
  }

  /**
   * Sends a plain request before its `PendingCall` exists. The caller creates the call while the server works, and must
   * pass it to `follow` before any other code runs. For invalid arguments, returns the error and sends nothing.
   */
  sendAhead(method: ClientMethod, args: readonly unknown[]): CellError | undefined {
    const id = this.calls.freeId(this.lastCallId);
    try {
      this.frames.plainRequest(method, args, id);
    } catch (thrown) {
      return notStarted(asCellError(thrown));
    }
    this.lastCallId = id;
    this.link.commit();
    return undefined;
  }

  /** Registers the call for the request that `sendAhead` has just sent. */
  follow(call: PendingCall): void {
    call.endOffset = this.link.committedBytes;
    this.enter(call);
    // Fail the call if the link broke while `sendAhead` sent its request, before the call was registered.
    if (this.lost !== undefined) this.failLost(call, this.lost);
  }

  /** Registers `call` as the owner of the request that was written last. */
  private enter(call: PendingCall): void {
    call.id = this.lastCallId;
    call.isSent = true;
    if (call !== this.background && !this.isAwaited) this.link.ref();
    this.calls.add(call);
    this.keepAlive.onCall();
    this.deadPeerDetector?.onCall();
    if (call.fixedAt === UNFIXED) this.sweep.onCall();
  }

  /**
   * Sends one item of the caller's stream, and returns the credit that it uses. Throws if the item is invalid or too
   * large.
   */
  sendItem(call: PendingCall, value: unknown): number {
    let cost: number;
    try {
      cost = this.frames.item(call, value);
    } catch (thrown) {
      throw asCellError(thrown);
    }
    this.link.commit();
    if (call.method!.isProxy) countStreamGarbage(cost);
    return cost;
  }

  /** Sends the end of the caller's stream. */
  sendEnd(call: PendingCall): void {
    if (call.isOver) return;
    this.frames.end(call);
    this.link.commit();
  }

  /** `reason` is 0, CANCEL_OVERTAKEN or CANCEL_LATE. */
  sendCancel(call: PendingCall, reason = 0): void {
    if (this.frames.isEncoding) return queueMicrotask(() => this.sendCancel(call, reason));
    this.frames.cancel(call, reason);
    this.link.commit();
  }

  sendCredit(call: PendingCall, bytes: number): void {
    if (this.frames.isEncoding) return queueMicrotask(() => this.sendCredit(call, bytes));
    this.frames.credit(call, bytes);
    this.link.commit();
  }

  sendPing(id = 0): void {
    this.frames.ping(id);
    this.link.commit();
  }

  /** Ends every call on both sides. */
  cancelAll(error: CellError): void {
    this.drain(error);
    for (const call of this.calls.values()) call.abort(error);
  }

  /** Calls `callback` when the link is writable again; never if the link is lost first. */
  whenWritable(callback: () => void): void {
    if (!this.isClosed) this.waitingForLink.push(callback);
  }

  /** Removes a call that has ended. */
  forget(call: PendingCall): void {
    if (call.queueEntry !== undefined) this.deadlines.remove(call);
    if (call === this.background) this.background = undefined;
    if (!call.isSent) return;
    this.calls.delete(call.id);
    if (!this.isAwaited) this.link.unref();
    // User code may have ended the call while a frame is being encoded. Defer the follow-up until that frame is
    // complete.
    if (this.frames.isEncoding) queueMicrotask(() => this.afterCall());
    else this.afterCall();
  }

  private afterCall(): void {
    if (this.drainingError !== undefined && !this.isBusy) this.link.close();
    else this.owner.onCapacity();
  }

  onFrame(frame: Frame): void {
    this.isReading = true;
    this.keepAlive.onFrame();
    this.read(frame);
    this.isReading = false;
  }

  private read(frame: Frame): void {
    switch (frame.kind) {
      case Kind.response:
        return this.onResponse(frame);
      case Kind.error:
        return this.onError(frame);
      case Kind.item:
        return this.onItem(frame);
      case Kind.end:
        return this.onEnd(frame);
      case Kind.cancel:
        return this.callOf(frame)?.outgoing?.stop();
      case Kind.credit: {
        // Decode before looking up the call, because a non-integer credit violates the protocol even if its call has
        // ended.
        const bytes = readUint(new Cursor(frame.bytes, frame.start, frame.end));
        return this.callOf(frame)?.outgoing?.grant(bytes);
      }
      case Kind.ping:
        return this.sendPong(frame);
      case Kind.pong:
        return frame.callId === WINDOW_PING_ID ? this.window?.onPong() : undefined;
      case Kind.goaway:
        return this.onGoaway(frame);
      default:
        throw new CellError("INVALID_ARGUMENT", `a server does not send frames of kind ${frame.kind}`);
    }
  }

  onOversized(frame: Frame): void {
    this.isReading = true;
    this.callOf(frame)?.abort(
      new CellError(
        "RESOURCE_EXHAUSTED",
        `the answer of ${this.owner.service} has more than ${this.owner.answerBytesMax} bytes, the limit of this client`,
        { data: { limit: "messageBytesMax", messageBytesMax: this.owner.answerBytesMax } },
      ),
    );
    this.isReading = false;
  }

  onViolation(error: CellError): void {
    const broken = new CellError("INTERNAL", `${this.owner.service} broke the protocol: ${error.message}`, {
      cause: error,
    });
    this.frames.goaway(error.message);
    this.link.commit();
    this.drain(broken);
    this.link.close(broken);
  }

  /** See `RpcClient.doubt`. */
  doubt(timeoutMs: number): void {
    if (!this.isClosed) this.keepAlive.doubt(pathTimeoutMs(timeoutMs, "answer", this.link.pathRttMs));
  }

  /** See `RpcClient.believe`. */
  believe(): void {
    this.keepAlive.believe();
  }

  onWritable(): void {
    while (this.waitingForLink.length > 0 && this.link.writable) this.waitingForLink.shift()!();
    this.owner.onCapacity();
  }

  onClose(error: CellError | undefined): void {
    this.waitingForLink = [];
    this.keepAlive.stop();
    this.deadPeerDetector?.stop();
    const { goaway } = this;
    const code = goaway === undefined ? error?.code ?? "UNAVAILABLE" : GOAWAY_CODES[goaway.reason];
    const why = goaway?.message || this.describeLoss(error);
    const { service } = this.owner;
    const what = goaway === undefined ? `the connection to ${service} was lost` : `${service} ended the connection`;
    const lost = new CellError(code, `${what}${why === undefined ? "" : `: ${why}`}`, { cause: error });
    this.lost = unserved(lost, service);
    this.drain(lost);
    for (const call of this.calls.values()) this.failLost(call, lost);
    this.resolveClosed(error ?? (goaway === undefined || goaway.reason === "draining" ? undefined : lost));
  }

  /** The reason why the link has closed, with the peer's node. */
  private describeLoss(error: CellError | undefined): string | undefined {
    const { peer } = this.link;
    const reason = error && lossReason(error.message);
    if (peer.kind !== "instance") return reason;
    const machine = peer.askedFor === undefined ? `node ${peer.nodeName}` : `host at ${peer.address}`;
    return `${reason ?? "it was closed"} (${machine})`;
  }

  private failLost(call: PendingCall, lost: CellError): void {
    const { link, goaway } = this;
    const neverArrived = call.endOffset > link.committedBytes - link.queuedBytes ||
      (goaway !== undefined && isNewerCall(call.id, goaway.lastCallId));
    call.fail(neverArrived ? notStarted(lost) : lost);
  }

  onSilence(silentMs: number): void {
    this.link.destroy(new CellError("UNAVAILABLE", `no sign of life from ${this.owner.service} for ${silentMs} ms`));
  }

  private onResponse(frame: Frame): void {
    const call = this.callOf(frame);
    this.readLoad(frame);
    if (call === undefined) return;
    if (call.incoming !== undefined) throw wrongKind(call, "a response");
    if (call.options?.event !== undefined) return call.succeed(undefined);
    let value: unknown;
    try {
      value = call.method!.codec.result.decode(frame.bytes, frame.start, frame.end);
    } catch (thrown) {
      return call.fail(this.mismatch(call, thrown));
    }
    call.succeed(value);
  }

  private onError(frame: Frame): void {
    const call = this.callOf(frame);
    this.readLoad(frame);
    call?.fail(readError(frame.bytes, frame.start, frame.end));
  }

  private onItem(frame: Frame): void {
    const call = this.callOf(frame);
    if (call === undefined) return;
    const { incoming } = call;
    if (incoming === undefined) throw wrongKind(call, "a stream item");
    let value: unknown;
    try {
      value = call.method!.codec.result.decode(frame.bytes, frame.start, frame.end);
    } catch (thrown) {
      return call.abort(this.mismatch(call, thrown));
    }
    if (call.method!.isProxy) countStreamGarbage(frame.end - frame.start);
    if (call.timedAt > 0) call.answeredAt ??= performance.now();
    incoming.push(value, frame.end - frame.start);
    if ((frame.flags & Flag.last) !== 0) call.succeed(undefined);
  }

  private onEnd(frame: Frame): void {
    const call = this.callOf(frame);
    this.readLoad(frame);
    if (call === undefined) return;
    if (call.incoming === undefined) throw wrongKind(call, "the end of a stream");
    call.succeed(undefined);
  }

  private onGoaway(frame: Frame): void {
    const goaway = this.goaway = { ...readGoaway(frame), lastCallId: frame.callId };
    this.drain(
      new CellError(GOAWAY_CODES[goaway.reason], `${this.owner.service} takes no further calls: ${goaway.message}`),
    );
    if (!this.isBusy) this.link.close();
  }

  /**
   * Called when the relay that carries this connection is stopping. Lets the calls in flight finish, and then closes
   * the connection.
   */
  private onRelayStopping(why: CellError): void {
    if (this.isClosed) return;
    const { service } = this.owner;
    const message = `the connection to ${service} is closing: ${why.message}`;
    this.drain(unserved(new CellError("UNAVAILABLE", message, { cause: why }), service));
    if (!this.isBusy) this.link.close();
  }

  /** Stops this connection from sending new calls, and tells its owner why. Calls in flight continue. */
  private drain(error: CellError): void {
    if (this.drainingError !== undefined) return;
    this.drainingError = notStarted(error);
    this.owner.onDraining(this.drainingError);
  }

  /** Returns the call that a frame belongs to; undefined if it has already ended, which is common when frames cross. */
  private callOf({ callId }: Frame): PendingCall | undefined {
    const call = this.calls.get(callId);
    if (call === undefined && isNewerCall(callId, this.lastCallId)) {
      throw new CellError("INVALID_ARGUMENT", `a frame came for call ${callId}, which was never made`);
    }
    return call;
  }

  private readLoad({ low, high }: Frame): void {
    this.reports++;
    this.load.inFlight = low;
    this.load.latencyMicros = high;
  }

  private mismatch({ name }: PendingCall, thrown: unknown): CellError {
    const { message } = asCellError(thrown);
    return new CellError("INTERNAL", `the answer of ${this.owner.service}.${name} does not fit its type: ${message}`, {
      cause: thrown,
    });
  }

  private sendPong(frame: Frame): void {
    this.frames.pong(frame);
    this.link.commit();
  }
}

/** Whether call id `id` was given after `than`; ids wrap, so they are compared as RFC 1982 compares serial numbers. */
export function isNewerCall(id: number, than: number): boolean {
  return ((id - than) | 0) > 0;
}

function wrongKind(call: PendingCall, what: string): CellError {
  return new CellError(
    "INVALID_ARGUMENT",
    `${what} came for call ${call.id} of ${call.name}, whose result is of the other kind`,
  );
}

function asCellError(thrown: unknown): CellError {
  if (thrown instanceof CellError) return thrown;
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  return new CellError("INVALID_ARGUMENT", message, { cause: thrown });
}
