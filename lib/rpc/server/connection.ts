import {
  amended,
  ANYONE,
  CellError,
  type Code,
  notStartedError,
  orElse,
  pathTimeoutMs,
  toCellError,
  unserved,
} from "../../base/mod.ts";
import { countStreamGarbage, describePeer, type Link, type LinkReceiver, type Peer } from "../../net/mod.ts";
import {
  CANCEL_LATE,
  CANCEL_OVERTAKEN,
  Cursor,
  Flag,
  type Frame,
  type Gene,
  type GoawayReason,
  Kind,
  readUint,
} from "../../net/wire/mod.ts";
import { ActiveCall, type CallConnection, type CallServer, runAs } from "./active_call.ts";
import { deliveryError, handlerError } from "./handler_error.ts";
import {
  type CallTiming,
  type Hello,
  LATE,
  type LoadReport,
  notStarted,
  Reflection,
  REFLECTION_FIRST,
  type ServerLimits,
} from "../call_conventions/mod.ts";
import {
  CallTable,
  DeadPeerDetector,
  KeepAlive,
  type KeepAliveOwner,
  SendWindow,
  SWEPT_FROM_MS,
  WINDOW_PING_ID,
} from "../connection/mod.ts";
import { type Caller, callerOf, localCallerOf } from "./caller_identity.ts";
import type { CallerStats, CallerStatsTable } from "../stats/mod.ts";
import { recordCall } from "./record_call.ts";
import type { ServerReflection } from "./reflection_methods.ts";
import { RequestMetadata } from "./request_metadata.ts";
import type { ServedMethod } from "./served_method.ts";
import { ServerFrames } from "./frame_writer.ts";
import type { ServerOptions } from "./server_options.ts";
import {
  isUnauthenticated,
  messageBytesMaxOf,
  tooManyRequests,
  UNAUTHENTICATED_REQUESTS_MAX,
} from "./unauthenticated_peer.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { isForOwnerOnly, newRequestId, outsiderError } from "./outsider_error.ts";
import { notForStrangers, notPublic, type StrangerTicket } from "./stranger_quota.ts";

/** After a goaway, a client without calls closes by itself; one that does not is closed after this. */
const GOAWAY_LINGER_MS = 250;

const OPEN = { refusal: undefined };

/** The server of a connection. `Server` implements it. */
export interface ConnectionServer extends CallServer, LoadReport {
  readonly options: ServerOptions;
  readonly limits: ServerLimits;
  readonly restrict: ServerOptions["restrict"];
  readonly sampler: ServerOptions["sampler"];
  readonly reflection: ServerReflection;
  readonly callers: CallerStatsTable;
  admit(connectionCalls: number, peer: Peer, claimed: string | undefined): void;
  methodAt(index: number): ServedMethod;
  describe(index: number): string;
  onCallStarted(call: ActiveCall): void;
  onCallEnded(call: ActiveCall, errorCode: Code | undefined): void;
  onRefused(method: number, code: Code): void;
  onConnectionClosed(connection: ServerConnection): void;
}

/** One client of a server: its calls in flight, and every frame from and to it. */
export class ServerConnection implements CallConnection, LinkReceiver, KeepAliveOwner {
  /** The timing of the last call that requested it. */
  timing: CallTiming | undefined;
  /** The statistics of the service that made this connection's first call. */
  caller: CallerStats | undefined = undefined;
  /** The number of this connection's calls that have ended since `Server.takeCallsByNode` last collected the count. */
  endedCalls = 0;
  /** The calls in flight, by id. */
  private readonly calls = new CallTable<ActiveCall>();
  /** By method index: the fingerprint of the client's signature, once negotiation has found it compatible. */
  private readonly negotiated = new Map<number, Gene>();
  private readonly metadata = new RequestMetadata();
  private readonly keepAlive: KeepAlive;
  private readonly deadPeerDetector: DeadPeerDetector | undefined;
  private readonly frames: ServerFrames;
  /** The callbacks that wait for the link to become writable, in order. */
  private waiting: (() => void)[] = [];
  private paused = false;
  private closed = false;
  private goawaySent = false;
  /** The cached result of the access check; undefined before the first check. */
  private access: { readonly refusal: CellError | undefined } | undefined;
  private isRefusalLogged = false;
  /** The newest request that was accepted. */
  private lastCallId = 0;
  private window: SendWindow | undefined;
  /** The number of requests that an unauthenticated peer may still make. */
  private requestsLeft: number;
  private handshakeTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    readonly server: ConnectionServer,
    readonly link: Link,
    private readonly onClosed?: () => void,
    private readonly stranger?: StrangerTicket,
  ) {
    const { limits, options } = server;
    if (options.authorize === undefined) this.access = OPEN;
    this.requestsLeft = isUnauthenticated(link.peer) ? UNAUTHENTICATED_REQUESTS_MAX : Infinity;
    this.frames = new ServerFrames(link, server, limits.messageBytesMax);
    this.keepAlive = new KeepAlive(this, {
      intervalMs: limits.keepAliveIntervalMs,
      timeoutMs: limits.keepAliveTimeoutMs,
    });
    this.deadPeerDetector = link.readTcpState && new DeadPeerDetector(this, link);
    const handshakeMs = pathTimeoutMs(limits.handshakeMs, "answer", link.pathRttMs);
    this.handshakeTimer = setTimeout(() => this.onHandshakeTimeout(handshakeMs), handshakeMs);
    this.handshakeTimer.unref();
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

  /** Longest payload that is read from this client. */
  get messageBytesMax(): number {
    return messageBytesMaxOf(this.link.peer, this.server.limits);
  }

  /** Whether the client was sent a goaway. It may still be reading its last answers. */
  get isLeaving(): boolean {
    return this.goawaySent;
  }

  private get isOfOtherCluster(): boolean {
    const { peer } = this.link;
    return peer.kind === "instance" && peer.clusterKey !== undefined;
  }

  /** Returns the client's identity, given the service name that it claims, if any. */
  callerClaiming(claimed: string | undefined): Caller {
    const { peer } = this.link;
    if (peer.kind !== "process") return callerOf(peer, claimed);
    const origin = this.server.options.originOf?.(peer);
    return origin === undefined ? callerOf(peer, claimed) : localCallerOf(peer, origin, claimed);
  }

  callsInFlight(): ActiveCall[] {
    return this.calls.values();
  }

  onFrame(frame: Frame): void {
    this.onHeard();
    switch (frame.kind) {
      case Kind.request:
        return this.onRequest(frame);
      case Kind.item:
        return this.onItem(frame);
      case Kind.end:
        return this.calls.get(frame.callId)?.incoming?.end();
      case Kind.cancel:
        return this.calls.get(frame.callId)?.abort(
          new CellError("CANCELLED", "the caller cancelled the call", frame.low === CANCEL_LATE ? { cause: LATE } : {}),
          frame.low !== CANCEL_OVERTAKEN,
        );
      case Kind.credit: {
        const bytes = readUint(new Cursor(frame.bytes, frame.start, frame.end));
        return this.calls.get(frame.callId)?.outgoing?.grant(bytes);
      }
      case Kind.ping:
        return this.sendPong(frame);
      case Kind.pong:
        return frame.callId === WINDOW_PING_ID ? this.window?.onPong() : undefined;
      case Kind.goaway:
        return;
      default:
        throw new CellError("INVALID_ARGUMENT", `a client does not send frames of kind ${frame.kind}`);
    }
  }

  onOversized({ kind, method, callId }: Frame): void {
    this.onHeard();
    const { messageBytesMax } = this;
    const what = kind === Kind.request ? "arguments" : "stream item";
    const subject = `the ${what} of a call to ${this.server.describe(method)}`;
    const error = new CellError(
      "RESOURCE_EXHAUSTED",
      `${subject} have more than ${messageBytesMax} bytes, the limit messageBytesMax of this server`,
      { data: { limit: "messageBytesMax", messageBytesMax, ...(kind === Kind.request && { started: false }) } },
    );
    const call = this.calls.get(callId);
    if (kind === Kind.request && call === undefined) {
      this.lastCallId = callId;
      this.refuse(method, callId, error);
    } else if (kind === Kind.item && call !== undefined) this.refuseCall(call, error);
    else if (kind === Kind.request) throw new CellError("INVALID_ARGUMENT", `call id ${callId} is in flight already`);
  }

  onViolation(error: CellError): void {
    this.server.log({
      level: "warn",
      message: `${describePeer(this.link.peer)} broke the protocol and is disconnected: ${error.message}`,
      error,
    });
    this.goaway("protocol", error.message);
    this.link.close(error);
  }

  onWritable(): void {
    while (this.waiting.length > 0 && this.link.writable) this.waiting.shift()!();
    if (!this.paused || !this.link.writable) return;
    this.paused = false;
    this.link.resume();
  }

  onClose(error: CellError | undefined): void {
    this.closed = true;
    this.waiting = [];
    clearTimeout(this.handshakeTimer);
    this.keepAlive.stop();
    this.deadPeerDetector?.stop();
    const reason = new CellError("CANCELLED", `the caller is gone${error === undefined ? "" : `: ${error.message}`}`);
    for (const call of this.calls.values()) call.abort(reason);
    this.server.onConnectionClosed(this);
    this.stranger?.release();
    this.onClosed?.();
  }

  sendPing(id = 0): void {
    this.frames.ping(id);
    this.commit();
  }

  onSilence(silentMs: number): void {
    this.link.destroy(
      new CellError("UNAVAILABLE", `no sign of life from ${describePeer(this.link.peer)} for ${silentMs} ms`),
    );
  }

  /** Sends a goaway, which announces the end of the connection. Later requests are refused. */
  goaway(reason: GoawayReason, message: string): void {
    if (this.goawaySent || this.closed) return;
    // User code may stop its server while its answer is being written.
    if (this.frames.isEncoding) return queueMicrotask(() => this.goaway(reason, message));
    this.goawaySent = true;
    this.frames.goaway(this.lastCallId, reason, message);
    this.link.commit();
    if (!this.isBusy) this.lingerThenClose();
  }

  /** Aborts what is in flight, tells the callers, and closes. */
  end(error: CellError): void {
    for (const call of this.calls.values()) this.refuseCall(call, error);
    this.link.close();
  }

  /** Calls `callback` when the link is writable again; never if the client disconnects first. */
  whenWritable(callback: () => void): void {
    if (!this.closed) this.waiting.push(callback);
  }

  /** Removes a call that has ended. After a goaway, the last call also closes the connection. */
  forget(call: ActiveCall, errorCode: Code | undefined): void {
    this.calls.delete(call.id);
    if (this.stranger !== undefined) this.stranger.usage.calls--;
    this.server.onCallEnded(call, errorCode);
    if (this.goawaySent && !this.isBusy) this.lingerThenClose();
  }

  sendResponse(call: ActiveCall, value: unknown): void {
    try {
      this.frames.response(call, value);
    } catch (thrown) {
      return this.failCall(call, thrown);
    }
    this.finish(call, undefined);
  }

  /**
   * Sends one item of a result stream, and returns the credit that it uses. Throws INTERNAL if it does not match its
   * type.
   */
  sendItem(call: ActiveCall, value: unknown): number {
    const cost = this.frames.item(call, value);
    if (call.served.proxyKind !== undefined) countStreamGarbage(cost);
    this.commit();
    return cost;
  }

  sendEnd(call: ActiveCall): void {
    this.frames.end(call);
    this.finish(call, undefined);
  }

  /** Lets the caller send `bytes` more of its stream. */
  sendCredit(call: ActiveCall, bytes: number): void {
    if (this.frames.isEncoding) return queueMicrotask(() => this.sendCredit(call, bytes));
    this.frames.credit(call, bytes);
    this.commit();
  }

  /** Tells the caller that the handler reads no further items of its stream. */
  sendCancel(call: ActiveCall): void {
    if (this.frames.isEncoding) return queueMicrotask(() => this.sendCancel(call));
    if (call.isOver) return;
    this.frames.cancel(call);
    this.commit();
  }

  /**
   * Answers a call with the error that its handler threw, and logs it. Unexpected errors are logged as errors, with
   * their stack.
   */
  failCall(call: ActiveCall, thrown: unknown): void {
    const raw = call.event === undefined ? handlerError(thrown) : deliveryError(thrown);
    const message = this.server.options.redact?.(raw.message) ?? raw.message;
    const error = message === raw.message ? raw : amended(raw, { message });
    const { name, role } = this.server.schema;
    // A part of Cell has no errors of an application, so its UNAVAILABLE is an outage.
    if (error.code === "UNAVAILABLE" && (role !== undefined || name === NUCLEUS)) unserved(error, name);
    const isOutsider = this.isOfOtherCluster || call.namedCaller === ANYONE;
    if (isOutsider) call.receivedRequestId = call.requestId ?? newRequestId();
    const isBug = error.code === "UNKNOWN" || error.code === "INTERNAL" || error.code === "DATA_LOSS" ||
      (isOutsider && isForOwnerOnly(error));
    // The log takes the request's id from the current call.
    runAs(call, () =>
      this.server.log({
        level: isBug && call.served.proxyKind !== "http" ? "error" : "debug",
        message: `${call.method} failed: ${error.code}: ${error.message}`,
        method: call.method,
        error: thrown instanceof Error ? thrown : error,
      }));
    this.frames.failure(call, isOutsider ? outsiderError(error, call.requestId!) : error);
    call.errorMessage = error.message;
    this.finish(call, error.code);
  }

  /** Fails a call before its handler has finished: aborts the handler's signal, and sends the error to the caller. */
  refuseCall(call: ActiveCall, reason: CellError): void {
    if (call.isOver) return;
    const error = call.hasStarted ? reason : notStarted(reason);
    this.frames.failure(call, error);
    call.abort(error);
    this.commit();
  }

  /** Answers a request that did not become a call. */
  private refuse(method: number, callId: number, error: CellError): void {
    this.frames.refusal(method, callId, error);
    this.commit();
  }

  private onHeard(): void {
    this.keepAlive.onFrame();
    if (this.handshakeTimer === undefined) return;
    clearTimeout(this.handshakeTimer);
    this.handshakeTimer = undefined;
  }

  private onRequest(frame: Frame): void {
    const { method, callId } = frame;
    if (this.calls.get(callId) !== undefined) {
      throw new CellError("INVALID_ARGUMENT", `call id ${callId} is in flight already`);
    }
    if (--this.requestsLeft < 0) throw tooManyRequests();
    try {
      if (this.goawaySent) throw drainingError(this.server.schema.name);
      this.lastCallId = callId;
      if (this.access !== OPEN) this.checkAccess(method);
      if (this.stranger !== undefined) this.admitStranger(this.stranger, method);
      if (method >= REFLECTION_FIRST) this.reflect(frame);
      else this.startCall(frame);
    } catch (thrown) {
      const error = thrown instanceof CellError ? thrown : new CellError("INTERNAL", (thrown as Error).message);
      const call = this.calls.get(callId);
      if (call === undefined) this.server.onRefused(method, error.code);
      else call.close(error.code);
      if (error.code === "INTERNAL") {
        this.server.log({ level: "error", message: error.message, error: thrown as Error });
      }
      this.refuse(method, callId, error);
    }
  }

  /** Throws unless a stranger has quota left, and may call `method`. */
  private admitStranger(stranger: StrangerTicket, method: number): void {
    stranger.admit();
    const isClosed = method >= REFLECTION_FIRST
      ? method === Reflection.stats
      : !this.server.methodAt(method).isForStrangers;
    if (isClosed) throw notForStrangers(this.server.describe(method));
  }

  /** Throws if the peer may not call this server. */
  private checkAccess(method: number): void {
    const { peer } = this.link;
    if (method >= REFLECTION_FIRST && peer.kind === "process") return;
    const refusal = this.refusal();
    if (refusal === undefined) return;
    if (!this.isRefusalLogged) {
      this.isRefusalLogged = true;
      this.server.log({ level: "warn", message: `${describePeer(peer)} is not answered: ${refusal.message}` });
    }
    throw refusal;
  }

  /** The error for each call of this peer; undefined if it may call. The server is asked once. */
  private refusal(): CellError | undefined {
    if (this.access === undefined) {
      const refusal = this.server.options.authorize?.(this.link.peer);
      this.access = refusal === undefined ? OPEN : { refusal: notStarted(refusal) };
    }
    return this.access.refusal;
  }

  private startCall(frame: Frame): void {
    const { server, metadata } = this;
    const argsStart = metadata.read(frame);
    if (this.stranger !== undefined) metadata.distrust();
    server.admit(this.calls.size, this.link.peer, metadata.service);
    const served = server.methodAt(frame.method);
    const refusal = server.restrict?.(this.link.peer, served.name, metadata.service);
    if (refusal !== undefined) throw refusal;
    // A gateway's schema may be that of an earlier release, in which the method was no handler yet.
    if (served.isHandler && (metadata.http !== undefined || this.isOfOtherCluster)) throw notPublic(served.name);
    const { gene } = served;
    if (frame.low !== gene.low || frame.high !== gene.high) this.checkNegotiated(frame, served);
    served.admit();
    const { event } = metadata;
    if (event !== undefined) {
      server.options.assertDeliverer?.(this.link.peer);
      served.sequencer.admit(served.abandoned);
    }
    const args = served.codec.args.decode(frame.bytes, argsStart, frame.end);
    const { trace, service, priority, isTimed } = metadata;
    const limitMs = served.timeoutMs(metadata.deadlineMs);
    const isSwept = limitMs >= SWEPT_FROM_MS;
    const arrivedAt = isSwept && isTimed === undefined ? served.arrival() : performance.now();
    const call = new ActiveCall(this, served, frame.callId, arrivedAt, limitMs, trace, service);
    if (priority !== undefined) call.priority = priority;
    if (isTimed !== undefined) call.isTimed = isTimed;
    if (event !== undefined) call.event = event;
    if (metadata.http !== undefined) call.http = metadata.http;
    if (metadata.requestId !== undefined) call.receivedRequestId = metadata.requestId;
    if (metadata.turns !== undefined) call.turns = metadata.turns;
    if (!isSwept) call.fixDeadline(arrivedAt);
    this.caller ??= server.callers.of(call.namedCaller);
    this.calls.add(call);
    if (this.stranger !== undefined) this.stranger.usage.calls++;
    server.onCallStarted(call);
    const { sampler } = server;
    if (sampler !== undefined && (sampler.credit > 0 || metadata.span !== undefined || event !== undefined)) {
      recordCall(call, metadata.span, sampler);
    }
    this.keepAlive.onCall();
    this.deadPeerDetector?.onCall();
    call.begin(args, frame.end - argsStart);
  }

  private checkNegotiated({ low, high }: Frame, served: ServedMethod): void {
    const gene = this.negotiated.get(served.index);
    if (gene?.low === low && gene.high === high) return;
    const { name, method } = served;
    throw notStartedError(
      "FAILED_PRECONDITION",
      `calling ${this.server.schema.name}.${name}: the caller was compiled against another signature; ` +
        `it has to ask whether the two are compatible`,
      { data: { reason: "gene", name, method, types: this.server.schema.types } },
    );
  }

  private reflect(frame: Frame): void {
    const argsStart = this.metadata.read(frame);
    const { reflection } = this.server;
    const { peer } = this.link;
    if (frame.method === Reflection.manage) {
      return void this.answerLater({ ...frame }, reflection.manage(peer, frame.bytes, argsStart, frame.end));
    }
    const answer = frame.method === Reflection.timing && !isUnauthenticated(peer)
      ? this.timing ?? null
      : frame.method === Reflection.extend
      ? reflection.extend(this.calls, frame.bytes, argsStart, frame.end)
      : reflection.answer(peer, frame.method, frame.bytes, argsStart, frame.end, this.negotiated);
    // Answer a hello even if the access check throws because it cannot decide. The answer then marks the caller as
    // refused.
    if (frame.method === Reflection.hello && orElse(() => this.refusal() !== undefined, true)) {
      (answer as Hello).isRefused = true;
    }
    this.frames.reflection(frame, (writer) => reflection.encode(answer, writer));
    this.commit();
  }

  /** Answers a reserved method that is asynchronous. `frame` is a copy, because the reader reuses its frame. */
  private async answerLater(frame: Frame, result: Promise<unknown>): Promise<void> {
    await Promise.allSettled([result]);
    if (this.closed) return;
    try {
      const answer = await result;
      this.frames.reflection(frame, (writer) => this.server.reflection.encode(answer, writer));
    } catch (thrown) {
      this.frames.refusal(frame.method, frame.callId, toCellError(thrown));
    }
    this.commit();
  }

  private onItem({ flags, callId, bytes, start, end }: Frame): void {
    const call = this.calls.get(callId);
    if (call === undefined) return;
    const { incoming, served } = call;
    if (incoming === undefined) {
      throw new CellError("INVALID_ARGUMENT", `${served.name} takes no stream, and an item came for call ${callId}`);
    }
    if (incoming.isOver) return;
    let value: unknown;
    try {
      value = served.codec.streamParam!.decode(bytes, start, end);
    } catch (thrown) {
      return this.refuseCall(call, thrown as CellError);
    }
    if (served.proxyKind !== undefined) countStreamGarbage(end - start);
    if (served.proxyKind === "tcp") call.awaitsBytes = true;
    incoming.push(value, end - start);
    if ((flags & Flag.last) !== 0) incoming.end();
  }

  /** Sends a call's last frame, and then does the bookkeeping while the frame travels. */
  private finish(call: ActiveCall, errorCode: Code | undefined): void {
    this.commit();
    // The call may already be over, because a link that breaks during the commit ends all its calls.
    if (!call.isOver) call.close(errorCode);
  }

  private sendPong(frame: Frame): void {
    this.frames.pong(frame);
    this.commit();
  }

  /** Sends the written frames. If the client is not reading its answers, stops reading its requests. */
  private commit(): void {
    const { link } = this;
    link.commit();
    if (link.writable || this.paused || this.closed) return;
    this.paused = true;
    link.pause();
  }

  private onHandshakeTimeout(handshakeMs: number): void {
    this.goaway("idle", `nothing was asked within ${handshakeMs} ms`);
    this.link.close();
  }

  /**
   * Closes the link once the client has read its last answers. The drain timeout and the stall check limit the wait.
   */
  private lingerThenClose(): void {
    setTimeout(() => {
      if (this.closed) return;
      if (this.link.queuedBytes > 0) this.lingerThenClose();
      else this.link.close();
    }, GOAWAY_LINGER_MS);
  }
}

/** Returns the error for a request that arrives after the goaway. */
export function drainingError(service: string): CellError {
  return notStartedError("UNAVAILABLE", `${service} is stopping and takes no further calls`);
}
