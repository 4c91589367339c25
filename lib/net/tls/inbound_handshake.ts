import { CellError, isSlowPath, KIB, pathTimeoutMs, PathTimer, toCellError } from "../../base/mod.ts";
import { alertError, alertOfErrorCode, type Trust, type VerifiedIdentity } from "../identity/mod.ts";
import { abandonedHandshake, type AnonymousPeer, CLOSE_LINGER_MS, type RemotePeer, StreamLink } from "../link/mod.ts";
import { ADMITTED, refusalFrame } from "./admission_frame.ts";
import { type AdmitsCluster, foreignIdentity } from "./foreign_cluster_identity.ts";
import type { TlsLimits } from "./unauthenticated_client_limits.ts";
import { presentedTo, verifyPresented } from "./peer_certificate.ts";
import { PROTOCOL } from "./secure_options.ts";
import { readTcpState } from "./tcp_tuning.ts";
import { reasonOf } from "./tls_errors.ts";

/** An accepted socket of the runtime, with its `InboundHandshake` as data. */
export type InboundSocket = Bun.Socket<InboundHandshake | undefined>;

/** The parts of the listener that an `InboundHandshake` uses. */
export interface InboundOwner {
  readonly trust: Trust;
  readonly limits: TlsLimits;
  /** Whether clients without a certificate are let in. */
  readonly takesAnonymous: boolean;
  readonly admitsCluster: AdmitsCluster | undefined;
  /** See `ListenTlsOptions.farthestRttMs`. */
  farthestRttMs(): number;
  /** Called when the client is admitted. */
  onAdmitted(incoming: InboundHandshake, link: StreamLink<RemotePeer> | StreamLink<AnonymousPeer>): void;
  /** Called when the client is refused, or disconnects before it is admitted. */
  onRefused(error: CellError): void;
  /** Called last, when the connection has closed. */
  onGone(incoming: InboundHandshake): void;
}

/**
 * The maximum number of bytes in a client's handshake. A hello and two certificates have 2 to 3 KiB; a chain of 200
 * certificates took 5 ms to check.
 */
export const HANDSHAKE_BYTES_MAX = 16 * KIB;
/** The high-water mark of the send queue for a client without a certificate. */
export const ANONYMOUS_QUEUE_BYTES = 32 * KIB;
/**
 * The total number of bytes that a client without a certificate may send. A joining machine sends about 500; anything
 * more, such as pings or skipped payloads, only wastes CPU.
 */
export const ANONYMOUS_BYTES_MAX = 16 * KIB;
/** The runtime's error code for a client that presented no certificate. */
const NO_CERTIFICATE = "UNABLE_TO_GET_ISSUER_CERT";
/** The start of the runtime's error message for a client that has closed its socket during the handshake. */
const DISCONNECTED = "Client network socket disconnected";

/**
 * The server side of a new connection. The client has a limited time to authenticate, and then the connection becomes a
 * link.
 */
export class InboundHandshake {
  private socket: InboundSocket | undefined;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private handshakeTimer: PathTimer | undefined;
  /** The round trip of the client's TCP connect; undefined where the kernel does not tell it. */
  private rttMs: number | undefined;
  /** Whether `rttMs` covers the client's whole path. A relayed client connects from this machine. */
  private isMeasured = false;
  private readonly startedAtMs = performance.now();
  /** The link, once the client is admitted. */
  link: StreamLink<RemotePeer> | StreamLink<AnonymousPeer> | undefined;
  /** The client's remaining allowances: plaintext bytes, and TLS record bytes during the handshake. */
  private bytesLeft = Infinity;
  private recordBytesLeft = HANDSHAKE_BYTES_MAX;
  private isDecided = false;
  private isGone = false;

  /** `host` is the client's address, `address` the same with its port. */
  constructor(private readonly owner: InboundOwner, readonly host: string, private readonly address: string) {}

  /** The handshake begins on `socket`. */
  begin(socket: InboundSocket, rttMs: number | undefined): void {
    this.socket = socket;
    this.rttMs = rttMs;
    this.isMeasured = rttMs !== undefined && socket.remoteAddress !== socket.localAddress;
    const pathMs = (): number | undefined => this.isMeasured ? rttMs : this.owner.farthestRttMs();
    this.handshakeTimer = new PathTimer(this.owner.limits.handshakeMs, "handshake", pathMs, (waitedMs) => {
      const why = `it did not finish its handshake within ${waitedMs} ms`;
      if (!this.isDecided) this.decide(abandonedHandshake(this.address, why));
      this.socket?.terminate();
    });
  }

  /**
   * Handles the end of the TLS handshake. `error` is the stack's objection to the certificate, or the reason why the
   * handshake failed.
   */
  onHandshake(error: Error | null): void {
    if (this.isDecided || this.socket === undefined) return;
    const { socket, owner, address } = this;
    const shown = presentedTo(socket);
    const { leaf, protocol } = shown;
    const code = (error as { code?: string } | null)?.code;
    if (leaf === undefined && error !== null && code !== NO_CERTIFICATE) return this.fail(socket, error);
    if (protocol !== PROTOCOL) {
      const why = `it does not offer ${PROTOCOL}. Is another version of cell there, or another program?`;
      return this.refuse(socket, refusal(address, why));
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

  /** Counts encrypted bytes against the handshake's limit, before TLS reads them. */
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
    this.handshakeTimer?.[Symbol.dispose]();
    clearTimeout(this.timer);
    if (!this.isDecided) this.decide(abandonedHandshake(this.address));
    this.link?.onClosed(error);
    this.owner.onGone(this);
  }

  /** Refuses a client whose handshake cannot begin. Its socket is already closed. */
  giveUp(error: CellError): void {
    this.decide(error);
    this.onClosed();
  }

  /** Evicts this client, the oldest unauthenticated one, to make room for a new client. */
  giveWay(): void {
    const error = refusal(this.address, "too many unauthenticated connections are open, and this one was the oldest");
    if (!this.isDecided) this.decide(error);
    this.link?.destroy(error);
    this.socket?.terminate();
    this.onClosed();
  }

  /** Closes the connection immediately, unless the client has been admitted. */
  abandon(): void {
    if (this.link === undefined) this.socket?.terminate();
  }

  private admit(socket: InboundSocket, peer: RemotePeer | AnonymousPeer): void {
    this.isDecided = true;
    this.handshakeTimer?.[Symbol.dispose]();
    const { owner } = this;
    // A client at this machine's own address may be a relay. Its TCP acknowledgements do not show whether the caller
    // behind it is alive.
    const isDirect = socket.remoteAddress !== socket.localAddress;
    const link = this.link = peer.kind === "instance"
      ? new StreamLink(socket, peer, "tls", { gathers: true, readTcpState: isDirect ? readTcpState : undefined })
      : new StreamLink(socket, peer, "tls", { gathers: true, queueHighBytes: ANONYMOUS_QUEUE_BYTES });
    link.pathRttMs = peer.kind === "instance" ? this.pathRttMs() : this.rttMs;
    if (peer.kind === "anonymous") {
      const anonymousMs = pathTimeoutMs(owner.limits.anonymousMs, "call", this.rttMs);
      this.bytesLeft = ANONYMOUS_BYTES_MAX;
      this.timer = setTimeout(() => {
        link.destroy(refusal(this.address, `without a certificate it may stay ${anonymousMs} ms at most`));
        // Also terminate the socket, because a link that was closed earlier may still be waiting for its client.
        socket.terminate();
      }, anonymousMs);
    }
    link.writer.append(ADMITTED);
    link.commit();
    owner.onAdmitted(this, link);
  }

  /** The round trip to an admitted client. The handshake of an unmeasured one has crossed its path at least once. */
  private pathRttMs(): number | undefined {
    if (this.isMeasured) return this.rttMs;
    const boundMs = Math.min(performance.now() - this.startedAtMs, this.owner.farthestRttMs());
    return isSlowPath(boundMs) ? boundMs : this.rttMs;
  }

  /**
   * Disconnects an anonymous client that has exceeded its allowance. It is sent the reason, and nothing more is
   * decrypted in the meantime.
   */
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

  /**
   * Sends the client the reason for its refusal, and closes. The handshake timeout limits the wait for its disconnect.
   */
  private refuse(socket: InboundSocket, error: CellError): void {
    this.decide(error);
    this.bytesLeft = 0;
    socket.end(refusalFrame(error.message));
  }

  /** Handles a failed handshake. The client gets only the alert that the TLS stack has sent. */
  private fail(socket: InboundSocket, error: Error): void {
    if (error.message.startsWith(DISCONNECTED)) {
      this.decide(abandonedHandshake(this.address));
      return socket.terminate();
    }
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
}

function refusal(address: string, why: string, cause?: unknown): CellError {
  return new CellError("UNAUTHENTICATED", `accepting a connection of ${address}: ${why}`, { cause });
}
