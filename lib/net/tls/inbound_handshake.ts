import { CellError, KIB, toCellError } from "../../base/mod.ts";
import { alertError, alertOfErrorCode, type Trust, type VerifiedIdentity } from "../identity/mod.ts";
import { type AnonymousPeer, CLOSE_LINGER_MS, type RemotePeer, StreamLink } from "../link/mod.ts";
import { ADMITTED, refusalFrame } from "./admission_frame.ts";
import { type AdmitsCluster, foreignIdentity } from "./foreign_cluster_identity.ts";
import type { TlsLimits } from "./unauthenticated_client_limits.ts";
import { presentedTo, verifyPresented } from "./peer_certificate.ts";
import { PROTOCOL } from "./secure_options.ts";
import { readTcpState } from "./tcp_tuning.ts";
import { reasonOf } from "./tls_errors.ts";

/** The runtime's socket with the connection that lives on it. */
export type InboundSocket = Bun.Socket<InboundHandshake | undefined>;

/** The listener, as its connections see it. */
export interface InboundOwner {
  readonly trust: Trust;
  readonly limits: TlsLimits;
  /** Whether clients without a certificate are let in. */
  readonly takesAnonymous: boolean;
  readonly admitsCluster: AdmitsCluster | undefined;
  /** The client is let in. */
  onAdmitted(incoming: InboundHandshake, link: StreamLink<RemotePeer> | StreamLink<AnonymousPeer>): void;
  /** The client is not let in, or went away before it was. */
  onRefused(error: CellError): void;
  /** The connection is gone: the last call. */
  onGone(incoming: InboundHandshake): void;
}

/**
 * What a client may send until its handshake is done. A hello and two certificates have 2 to 3 KiB; a chain of 200 certificates
 * took 5 ms to look at.
 */
export const HANDSHAKE_BYTES_MAX = 16 * KIB;
/** Answers that wait for a client without a certificate who does not read them; it gets no more until it does. */
export const ANONYMOUS_QUEUE_BYTES = 32 * KIB;
/**
 * What a client without a certificate may send in all. A machine that joins sends some 500 bytes; everything beyond that is
 * work for nothing, whatever it is: pings, payloads that are skipped, frames that nobody waits for.
 */
export const ANONYMOUS_BYTES_MAX = 16 * KIB;
/** How the runtime says that a client showed no certificate at all. */
const NO_CERTIFICATE = "UNABLE_TO_GET_ISSUER_CERT";

/** A connection of a listener: an unauthenticated peer that is given some time to prove who it is, then a link. */
export class InboundHandshake {
  private socket: InboundSocket | undefined;
  private timer: ReturnType<typeof setTimeout> | undefined;
  /** Once the client is let in. */
  link: StreamLink<RemotePeer> | StreamLink<AnonymousPeer> | undefined;
  /** What the client may still send, and before its handshake is done in records. */
  private bytesLeft = Infinity;
  private recordBytesLeft = HANDSHAKE_BYTES_MAX;
  private isDecided = false;
  private isGone = false;

  /** `host` is the client's address, `address` the same with its port. */
  constructor(private readonly owner: InboundOwner, readonly host: string, private readonly address: string) {}

  /** The handshake begins on `socket`. */
  begin(socket: InboundSocket): void {
    this.socket = socket;
    const { handshakeMs } = this.owner.limits;
    this.endAfter(handshakeMs, `it did not finish its handshake within ${handshakeMs} ms`);
  }

  /** The stack is done: `error` says what it thinks of the certificate, or why there is no handshake. */
  onHandshake(error: Error | null): void {
    if (this.isDecided || this.socket === undefined) return;
    const { socket, owner, address } = this;
    const shown = presentedTo(socket);
    const { leaf, protocol } = shown;
    const code = (error as { code?: string } | null)?.code;
    if (leaf === undefined && error !== null && code !== NO_CERTIFICATE) return this.fail(socket, error);
    if (protocol !== PROTOCOL) {
      return this.refuse(
        socket,
        refusal(address, `it does not offer ${PROTOCOL}. Is another version of cell there, or another program?`),
      );
    }
    if (leaf === undefined && owner.takesAnonymous) return this.admit(socket, { kind: "anonymous", address });
    let identity: VerifiedIdentity;
    try {
      const foreign = owner.admitsCluster && foreignIdentity(shown, owner.trust, owner.admitsCluster, address);
      identity = foreign ?? verifyPresented(shown, owner.trust, address);
    } catch (thrown) {
      return this.refuse(socket, toCellError(thrown, "INTERNAL"));
    }
    this.admit(socket, { kind: "instance", ...identity, address });
  }

  /** Bytes have arrived that TLS has yet to read. */
  onRecord(chunk: Uint8Array): void {
    if (this.isDecided) return;
    this.recordBytesLeft -= chunk.length;
    if (this.recordBytesLeft >= 0) return;
    this.decide(refusal(this.address, `its handshake has more than ${HANDSHAKE_BYTES_MAX} bytes`));
    this.socket?.terminate();
  }

  onData(chunk: Uint8Array): void {
    this.bytesLeft -= chunk.length;
    if (this.bytesLeft < 0) this.dismiss();
    else this.link?.onData(chunk);
  }

  onDrain(): void {
    this.link?.onDrain();
  }

  /** The socket is gone. */
  onClosed(error?: Error): void {
    if (this.isGone) return;
    this.isGone = true;
    clearTimeout(this.timer);
    if (!this.isDecided) this.decide(refusal(this.address, "it went away during its handshake"));
    this.link?.onClosed(error);
    this.owner.onGone(this);
  }

  /** The handshake cannot begin, and its socket is closed. */
  giveUp(error: CellError): void {
    this.decide(error);
    this.onClosed();
  }

  /** Makes room for another client: this one has been unauthenticated for longest. */
  giveWay(): void {
    const error = refusal(this.address, "others came after it, and no more strangers are let in at once");
    if (!this.isDecided) this.decide(error);
    this.link?.destroy(error);
    this.socket?.terminate();
    this.onClosed();
  }

  /** Closes at once, as long as the client has not been let in. */
  abandon(): void {
    if (this.link === undefined) this.socket?.terminate();
  }

  private admit(socket: InboundSocket, peer: RemotePeer | AnonymousPeer): void {
    this.isDecided = true;
    clearTimeout(this.timer);
    const { owner } = this;
    // A client at this side's own address may be a relay, whose acknowledgements say nothing of the caller behind it.
    const isDirect = socket.remoteAddress !== socket.localAddress;
    const link = this.link = peer.kind === "instance"
      ? new StreamLink(socket, peer, "tls", { gathers: true, readTcpState: isDirect ? readTcpState : undefined })
      : new StreamLink(socket, peer, "tls", { gathers: true, queueHighBytes: ANONYMOUS_QUEUE_BYTES });
    if (peer.kind === "anonymous") {
      const { anonymousMs } = owner.limits;
      this.bytesLeft = ANONYMOUS_BYTES_MAX;
      this.timer = setTimeout(() => {
        link.destroy(refusal(this.address, `without a certificate it may stay ${anonymousMs} ms, and that is over`));
        // A link that was closed before has waited for its client to go.
        socket.terminate();
      }, anonymousMs);
    }
    link.writer.append(ADMITTED);
    link.commit();
    owner.onAdmitted(this, link);
  }

  /** The client sends what nobody reads: it is told so, and nothing more is decrypted until it has had time to hear it. */
  private dismiss(): void {
    const { link, socket } = this;
    const error = refusal(this.address, `without a certificate it may send ${ANONYMOUS_BYTES_MAX} bytes in all`);
    link?.writer.append(refusalFrame(error.message));
    link?.commit();
    link?.close(error);
    socket?.pause();
    clearTimeout(this.timer);
    this.timer = setTimeout(() => socket?.terminate(), CLOSE_LINGER_MS);
  }

  /** Tells the client why, and does not wait longer than for a handshake until it has gone. */
  private refuse(socket: InboundSocket, error: CellError): void {
    this.decide(error);
    this.bytesLeft = 0;
    socket.end(refusalFrame(error.message));
  }

  /** There was no handshake: its client learns no more than the alert that the stack has sent. */
  private fail(socket: InboundSocket, error: Error): void {
    const alert = alertOfErrorCode(error.message);
    this.decide(
      (alert === undefined ? undefined : alertError(alert, this.address)) ??
        refusal(this.address, `the handshake failed: ${reasonOf(error)}`, error),
    );
    socket.terminate();
  }

  private decide(error: CellError): void {
    this.isDecided = true;
    this.owner.onRefused(error);
  }

  private endAfter(timeoutMs: number, why: string): void {
    this.timer = setTimeout(() => {
      if (!this.isDecided) this.decide(refusal(this.address, why));
      this.socket?.terminate();
    }, timeoutMs);
  }
}

function refusal(address: string, why: string, cause?: unknown): CellError {
  return new CellError("UNAUTHENTICATED", `accepting a connection of ${address}: ${why}`, { cause });
}
