import { CellError, notStartedError } from "../../base/mod.ts";
import { type Link, lossReason } from "../../net/mod.ts";
import { DeadPeerDetector, DEFAULT_LIMITS, isNewerCall, writeError } from "../../rpc/mod.ts";
import { beginFrame, endFrame, type Frame, type GoawayReason, Kind, writeGoaway } from "../../net/wire/mod.ts";

/** The marker "cellping" in bytes 12 to 19 of the bridge's own pings. Their pongs are not forwarded to the client. */
const OWN_PING = { low: 0x6c6c6563, high: 0x676e6970 };

/**
 * How long the bridge answers an instance's pings on behalf of a silent client. It equals the time for which an
 * instance tolerates a silent caller over QUIC.
 */
const STAND_IN_MS = DEFAULT_LIMITS.keepAliveIntervalMs + DEFAULT_LIMITS.keepAliveTimeoutMs;

/** The frames with which an instance ends a call. */
const LAST_KINDS: ReadonlySet<number> = new Set([Kind.response, Kind.error, Kind.end]);

/**
 * Copies frames between a client and an instance until one of them closes. Backpressure passes through, so the bridge
 * buffers little. The bridge sends its own frames only where the instance cannot.
 */
export class BridgedConnection {
  /** Resolves when the client is gone. */
  readonly closed: Promise<void>;
  /** The newest request that went to the instance; 0 before the first. */
  #newestCallId = 0;
  /** The reason why the bridge refuses the client's new requests; undefined while it still forwards them. */
  #refusal: string | undefined;
  #hasSentGoaway = false;
  /** The ids of the calls in flight. */
  readonly #calls = new Set<number>();
  #isDraining = false;
  #doubt: ReturnType<typeof setTimeout> | undefined;
  readonly #deadPeerDetector: DeadPeerDetector | undefined;
  /** When the instance first pinged the client after the client's last frame; undefined if it has not pinged since. */
  #pingedAtMs: number | undefined;

  constructor(private readonly client: Link, private readonly instance: Link) {
    this.#deadPeerDetector = instance.readTcpState && new DeadPeerDetector(this, instance);
    const { promise, resolve } = Promise.withResolvers<void>();
    this.closed = promise;
    const { messageBytesMax } = DEFAULT_LIMITS;
    instance.start({
      onFrame: (frame) => this.#fromInstance(frame),
      onOversized: (frame) => this.#onOversized(frame),
      onViolation: (error) => this.#onViolation(error),
      onWritable: () => client.resume(),
      onClose: (error) => this.#onInstanceGone(error),
    }, messageBytesMax);
    client.start({
      onFrame: (frame) => this.#fromClient(frame),
      onOversized: (frame) => this.#onOversized(frame),
      onViolation: (error) => this.#onViolation(error),
      onWritable: () => instance.resume(),
      onClose: () => {
        instance.close();
        resolve();
      },
    }, messageBytesMax);
    void instance.stopping?.then(({ message }) => this.#refuse(message));
  }

  /** Refuses further calls, and closes after the last one in flight: an idle client may not read its goaway for long. */
  drain(message: string): void {
    this.#isDraining = true;
    this.#refuse(message);
    this.#closeIfDrained();
  }

  /** Pings an instance that may be dead, and closes the connection if nothing arrives for `timeoutMs`. */
  doubt(timeoutMs: number): void {
    if (this.#doubt !== undefined) return;
    const giveUp = (): void => {
      this.#doubt = undefined;
      if (this.client.writable) this.onSilence(timeoutMs);
      else this.doubt(timeoutMs);
    };
    this.#doubt = setTimeout(giveUp, timeoutMs).unref();
    this.sendPing();
  }

  get isBusy(): boolean {
    return this.#calls.size > 0;
  }

  sendPing(): void {
    beginFrame(this.instance.writer, Kind.ping, 0, 0, 0, OWN_PING.low, OWN_PING.high);
    this.instance.commit();
  }

  onSilence(silentMs: number): void {
    // Ignore the instance's silence while the client is not reading. The bridge then stops reading from the instance,
    // and so cannot receive its pong.
    if (!this.client.writable) return;
    this.instance.destroy(new CellError("UNAVAILABLE", `no sign of life for ${silentMs} ms`));
  }

  /**
   * Answers a ping on the client's behalf. Over TLS an instance waits only 10 s for a pong, which a busy or slow client
   * could miss.
   */
  #standIn({ callId, low, high }: Frame): void {
    this.#pingedAtMs ??= performance.now();
    if (performance.now() - this.#pingedAtMs > STAND_IN_MS) return;
    beginFrame(this.instance.writer, Kind.pong, 0, 0, callId, low, high);
    this.instance.commit();
  }

  #refuse(message: string): void {
    this.#refusal = message;
    this.#goaway("draining", message);
  }

  #onCallEnded(callId: number): void {
    this.#calls.delete(callId);
    this.#closeIfDrained();
  }

  #closeIfDrained(): void {
    if (this.#isDraining && this.#calls.size === 0) this.client.close();
  }

  #fromClient(frame: Frame): void {
    if (frame.kind === Kind.request) {
      if (this.#refusal !== undefined) {
        return this.#fail(frame.callId, notStartedError("UNAVAILABLE", this.#refusal));
      }
      if (this.#newestCallId === 0 || isNewerCall(frame.callId, this.#newestCallId)) this.#newestCallId = frame.callId;
      this.#calls.add(frame.callId);
      this.#deadPeerDetector?.onCall();
    }
    this.#pingedAtMs = undefined;
    copy(frame, this.client, this.instance);
    if (frame.kind === Kind.cancel) this.#onCallEnded(frame.callId);
  }

  #fromInstance(frame: Frame): void {
    if (this.#doubt !== undefined) {
      clearTimeout(this.#doubt);
      this.#doubt = undefined;
    }
    if (frame.kind === Kind.pong && frame.low === OWN_PING.low && frame.high === OWN_PING.high) return;
    if (frame.kind === Kind.ping && this.#deadPeerDetector !== undefined) this.#standIn(frame);
    if (frame.kind === Kind.goaway) this.#hasSentGoaway = true;
    copy(frame, this.instance, this.client);
    if (LAST_KINDS.has(frame.kind)) this.#onCallEnded(frame.callId);
  }

  /** Fails a call on both sides after one of its frames exceeded the size limit and was dropped. */
  #onOversized({ kind, callId }: Frame): void {
    const { messageBytesMax } = DEFAULT_LIMITS;
    const isRequest = kind === Kind.request;
    const message = `a message to or from another node has more than ${messageBytesMax} bytes, the limit of the bridge`;
    const data = { limit: "messageBytesMax", messageBytesMax, ...(isRequest && { started: false }) };
    this.#fail(callId, new CellError("RESOURCE_EXHAUSTED", message, { data }));
    if (isRequest) return;
    beginFrame(this.instance.writer, Kind.cancel, 0, 0, callId, 0, 0);
    this.instance.commit();
    this.#onCallEnded(callId);
  }

  #onViolation({ message }: CellError): void {
    this.#goaway("protocol", message);
    this.client.close();
  }

  /** Closes the client with a goaway that gives the reason and the last request that was forwarded. */
  #onInstanceGone(error: CellError | undefined): void {
    clearTimeout(this.#doubt);
    this.#deadPeerDetector?.stop();
    const { peer } = this.instance;
    const target = peer.kind === "instance" ? `node ${peer.nodeName}` : "the instance";
    const reason = error === undefined ? "" : `: ${lossReason(error.message)}`;
    this.#goaway("draining", `the connection to ${target} was lost${reason}`);
    this.client.close();
  }

  #goaway(reason: GoawayReason, message: string): void {
    if (this.#hasSentGoaway) return;
    this.#hasSentGoaway = true;
    writeGoaway(this.client.writer, this.#newestCallId, reason, message);
    this.client.commit();
  }

  #fail(callId: number, error: CellError): void {
    const { writer } = this.client;
    const start = beginFrame(writer, Kind.error, 0, 0, callId, 0, 0);
    writeError(writer, error);
    endFrame(writer, start);
    this.client.commit();
  }
}

function copy({ kind, flags, method, callId, low, high, bytes, start, end }: Frame, from: Link, to: Link): void {
  const header = beginFrame(to.writer, kind, flags, method, callId, low, high);
  to.writer.append(bytes.subarray(start, end));
  endFrame(to.writer, header);
  to.commit();
  if (!to.writable) from.pause();
}
