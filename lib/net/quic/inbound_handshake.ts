import { CellError, PathTimer, toCellError } from "../../base/mod.ts";
import { PROOF_BYTES_MAX, type Trust, verifyProof } from "../identity/mod.ts";
import type { CredentialsSource } from "../tls/mod.ts";
import { describeAddress } from "./address.ts";
import { CloseCode, errorCodeOf, isApplicationError } from "./close_codes.ts";
import type { QuicOptions } from "./quic_options.ts";
import { endorse } from "./renewed_certificate_endorsement.ts";
import { encodeIntroduction, IntroductionKind, IntroductionReader } from "./identity_introduction.ts";
import { peerOf, QuicLink } from "./quic_link.ts";
import { QuicByteStream, type QuicStreamOwner } from "./quic_stream.ts";
import type { QuicHandshake, QuicSession, QuicStream } from "./runtime_bindings.ts";
import { abandonedHandshake } from "../link/mod.ts";

/** The maximum size of the reason sent to a refused client. */
const REFUSAL_BYTES_MAX = 1024;

/** Log messages for the alerts with which this side's TLS stack refuses a client (RFC 8446, section 6.2). */
const OWN_ALERTS: { [alert: number]: string } = {
  0x12a: "its certificate, or a signature in it, is not right",
  0x12d: "its certificate has expired, or is not yet valid; are the clocks of both machines right?",
  0x130: "the authority of this cluster has not issued its certificate: it is of another cluster, or of none",
  0x174: "it showed no certificate: it has joined no cluster",
  0x178: "it does not speak cell/1; is another version of cell there, or another program?",
};

/** The transport error that replaces an application's close code during the handshake (RFC 9000, section 10.2.3). */
const APPLICATION_ERROR = 0x0c;

const UNKNOWN_ADDRESS = "an unknown address";

/** The streams that a client opens (RFC 9000, section 2.1). */
const FRAMES_ID = 0n;
const GRANTS_ID = 4n;

/** The parts of the listener that an `InboundHandshake` uses. */
export interface ListenerContext {
  /** DER of the certificate that the handshake shows: the one that was current when listening began. */
  readonly shownCertificate: Uint8Array;
  readonly credentials: CredentialsSource;
  readonly trust: Trust;
  readonly options: QuicOptions;
  /** See `ListenTlsOptions.farthestRttMs`. */
  farthestRttMs(): number;
  onLink(link: QuicLink): void;
  /** Called once for each handshake: without `error` if the client is admitted, and with it if refused. */
  onDecided(handshake: InboundHandshake, error: CellError | undefined): void;
}

/**
 * The server side of a new connection. The client has a limited time to authenticate, and then the connection becomes a
 * link.
 */
export class InboundHandshake implements QuicStreamOwner {
  /** The client's address, which the runtime reports only after the handshake. */
  private address = UNKNOWN_ADDRESS;
  private readonly reader = new IntroductionReader([IntroductionKind.proof]);
  private readonly timer: PathTimer;
  private bytes: QuicByteStream | undefined;
  private grants: QuicStream | undefined;
  private isDecided = false;
  private readonly startedAtMs = performance.now();
  /** How long the TLS handshake took, which is at least one round trip. */
  private rttMs: number | undefined;

  constructor(private readonly session: QuicSession, private readonly listener: ListenerContext) {
    const pathMs = (): number => this.rttMs ?? listener.farthestRttMs();
    this.timer = new PathTimer(listener.options.handshakeMs, "handshake", pathMs, (waitedMs) => {
      // A node that dials several addresses may leave a handshake unfinished. An operator could do nothing about that.
      const isAbandoned = this.address === UNKNOWN_ADDRESS;
      this.abandon(`it did not authenticate within ${waitedMs} ms`, isAbandoned ? { isAbandoned } : undefined);
    });
    // The promises below report errors. Without this handler, the runtime would also report them as unhandled
    // rejections.
    session.onerror = () => {};
    session.onstream = (stream) => this.onStream(stream);
    session.opened.then((handshake) => this.onOpened(handshake), (error) => this.onFailed(error));
    session.closed.then(() => this.onGone(), (error) => this.onFailed(error));
  }

  /** Closes the connection immediately, unless the client has been admitted. */
  abandon(why: string, data?: { isAbandoned: true }): void {
    if (this.isDecided) return;
    this.decide(this.refusal(why, undefined, data));
    this.session.destroy(undefined, { code: CloseCode.refused, type: "application", reason: why });
  }

  onData(chunk: Uint8Array): void {
    if (this.isDecided) return;
    let link: QuicLink | undefined;
    try {
      const introduction = this.reader.push(chunk);
      if (introduction !== undefined) link = this.admit(introduction.body, introduction.rest);
    } catch (thrown) {
      this.refuse(toCellError(thrown, "UNAUTHENTICATED"));
    }
    if (link !== undefined) this.listener.onLink(link);
  }

  onDrain(): void {}

  onClosed(error: CellError | undefined): void {
    if (error === undefined || error.code === "UNAVAILABLE") this.onGone();
    else this.decide(this.refusal(error.message));
  }

  private onOpened({ remote, validationErrorCode }: QuicHandshake): void {
    this.address = describeAddress(remote);
    this.rttMs = performance.now() - this.startedAtMs;
    // Reject an invalid certificate here. The runtime itself refuses a client without any certificate, right after it
    // reports the session as opened.
    if (validationErrorCode !== undefined && this.session.peerCertificate !== undefined) {
      this.abandon(`its certificate is not right (${validationErrorCode})`);
    }
  }

  /** Accepts the client's two streams: the first for frames, the second for grants. They can arrive in either order. */
  private onStream(stream: QuicStream): void {
    const { session, listener } = this;
    if (stream.id === FRAMES_ID && this.bytes === undefined) {
      this.bytes = new QuicByteStream(session, stream, this, listener.options.windowBytes);
      if (this.grants !== undefined) this.bytes.openWindow(this.grants);
    } else if (stream.id === GRANTS_ID && this.grants === undefined) {
      this.grants = stream;
      this.bytes?.openWindow(stream);
    } else session.destroy(undefined, { code: CloseCode.protocol, type: "application", reason: "two streams only" });
  }

  private admit(proof: Uint8Array, rest: Uint8Array): QuicLink {
    const { listener, address } = this;
    const { shownCertificate } = listener;
    const bytes = this.bytes!;
    const identity = verifyProof(proof, shownCertificate, listener.trust, Date.now(), address);
    const current = listener.credentials();
    const isRenewed = Buffer.compare(current.certificate, shownCertificate) !== 0;
    const endorsement = isRenewed ? endorse(current, shownCertificate) : new Uint8Array(0);
    this.decide(undefined);
    send(bytes, encodeIntroduction(IntroductionKind.admitted, endorsement));
    const link = new QuicLink(bytes, peerOf(identity, address), undefined);
    if (rest.length > 0) link.onData(rest);
    return link;
  }

  /** Sends the client the reason for its refusal, and gives it a moment to read it. */
  private refuse(error: CellError): void {
    if (this.isDecided) return;
    this.decide(error);
    const message = Buffer.from(error.message).subarray(0, Math.min(REFUSAL_BYTES_MAX, PROOF_BYTES_MAX));
    send(this.bytes!, encodeIntroduction(IntroductionKind.refused, message));
    this.bytes!.end();
  }

  private onFailed(error: Error): void {
    // The runtime ends an unfinished handshake without a code, as when a far client has connected over TLS meanwhile.
    if (errorCodeOf(error) === undefined && this.address === UNKNOWN_ADDRESS) return this.onGone();
    const code = errorCodeOf(error) ?? 0;
    if (code === (isApplicationError(error) ? CloseCode.destroyed : APPLICATION_ERROR)) return this.onGone();
    this.decide(this.refusal(OWN_ALERTS[code] ?? `the handshake failed: ${error.message}`, error));
  }

  private onGone(): void {
    this.decide(abandonedHandshake(this.address));
  }

  private decide(error: CellError | undefined): void {
    if (this.isDecided) return;
    this.isDecided = true;
    this.timer[Symbol.dispose]();
    this.listener.onDecided(this, error);
  }

  private refusal(why: string, cause?: unknown, data?: object): CellError {
    return new CellError("UNAUTHENTICATED", `accepting a connection of ${this.address}: ${why}`, { cause, data });
  }
}

function send(stream: QuicByteStream, bytes: Uint8Array): void {
  stream.write(bytes as Uint8Array<ArrayBuffer>, 0, bytes.length);
}
