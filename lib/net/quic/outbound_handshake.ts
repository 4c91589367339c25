import { isIP } from "node:net";
import { CellError, formatAddress, notStartedError, SECOND, toCellError } from "../../base/mod.ts";
import {
  alertError,
  type Credentials,
  proveIdentity,
  readCertificate,
  type Trust,
  type VerifiedIdentity,
  verifyIdentity,
} from "../identity/mod.ts";
import type { CredentialsSource, DialTlsOptions, Expected } from "../tls/mod.ts";
import { dialTimeoutError } from "../link/mod.ts";
import { CloseCode, errorCodeOf, isApplicationError } from "./close_codes.ts";
import { verifyEndorsement } from "./renewed_certificate_endorsement.ts";
import {
  encodeIntroduction,
  type Introduction,
  IntroductionKind,
  IntroductionReader,
} from "./identity_introduction.ts";
import type { QuicOptions } from "./quic_options.ts";
import { peerOf, QuicLink } from "./quic_link.ts";
import { QuicByteStream, type QuicStreamOwner } from "./quic_stream.ts";
import type { QuicSession } from "./runtime_bindings.ts";

/** The first transport error code that represents a TLS alert (RFC 9001, section 4.8). */
const CRYPTO_ERROR = 0x100;
/** The runtime ends a TLS handshake after this time, with the alert that otherwise means "no cipher in common". */
const RUNTIME_HANDSHAKE_MS = 10 * SECOND;

/** The instance to connect to, and how. */
export interface DialQuicOptions extends Pick<DialTlsOptions, "host" | "port" | "expect" | "rttMs" | "signal"> {
  readonly credentials: CredentialsSource;
  readonly trust: Trust;
  /**
   * The address at which this node listens. Unless that is a wildcard, the socket is bound only to the address that
   * leads to `host`. A wildcard lets the connection survive a change of address. @default "::"
   */
  readonly ownHost?: string;
  /** The timeout for the name lookup, the handshake and the introductions together. @default options.handshakeMs */
  readonly timeoutMs?: number;
  /** Overrides of the QUIC timeouts and limits. @default DEFAULT_QUIC_OPTIONS */
  readonly options?: Partial<QuicOptions>;
}

/**
 * The client side of a new connection: the handshake, the certificate check and both introductions, which result in a
 * link.
 */
export class OutboundHandshake implements QuicStreamOwner {
  isSettled = false;
  /** Whether the session ended during the handshake without an error. */
  hasEndedSilently = false;
  private readonly address: string;
  private readonly expect: Expected;
  private readonly outcome = Promise.withResolvers<QuicLink>();
  private readonly reader = new IntroductionReader([IntroductionKind.admitted, IntroductionKind.refused]);
  private readonly startedAtMs = performance.now();
  private session: QuicSession | undefined;
  private bytes: QuicByteStream | undefined;
  /** The certificate that the server presented, its identity, and whether it is unexpired. */
  private shown:
    | { readonly identity: VerifiedIdentity; readonly certificate: Uint8Array; readonly isCurrent: boolean }
    | undefined;

  constructor(private readonly given: DialQuicOptions, private readonly options: QuicOptions) {
    this.address = formatAddress(given.host, given.port);
    this.expect = given.expect ?? {};
  }

  /** The link, once the server has let this side in. */
  get done(): Promise<QuicLink> {
    return this.outcome.promise;
  }

  /** Attaches the session, whose first packet has just been sent. */
  begin(session: QuicSession, credentials: Credentials): void {
    this.session = session;
    // The promises below report errors. Without this handler, the runtime would also report them as unhandled
    // rejections.
    session.onerror = () => {};
    if (this.isSettled) return session.destroy();
    session.closed.then(() => this.onEnded(), (error) => this.onFailed(error));
    session.opened.then(() => this.onOpened(session, credentials)).catch((error) => this.onFailed(error));
  }

  onData(chunk: Uint8Array): void {
    if (this.isSettled) return;
    try {
      const introduction = this.reader.push(chunk);
      if (introduction !== undefined) this.onIntroduction(introduction);
    } catch (thrown) {
      this.fail(toCellError(thrown));
    }
  }

  onDrain(): void {}

  onClosed(error: CellError | undefined): void {
    this.fail(error ?? this.unavailable("the other side closed the connection"));
  }

  /** Fails the handshake with a timeout error. */
  giveUp(timeoutMs: number): void {
    this.fail(dialTimeoutError(`connecting to ${this.address} by QUIC: ${this.stage} within ${timeoutMs} ms`));
  }

  cancel(): void {
    this.fail(
      notStartedError("CANCELLED", `connecting to ${this.address}: cancelled by the caller`),
    );
  }

  fail(error: CellError): void {
    if (this.isSettled) return;
    this.isSettled = true;
    this.session?.destroy(undefined, { code: CloseCode.destroyed, type: "application" });
    const { code, message, data, cause } = error;
    this.outcome.reject(data === undefined ? notStartedError(code, message, { cause }) : error);
  }

  private async onOpened(session: QuicSession, credentials: Credentials): Promise<void> {
    if (this.isSettled) return;
    const certificate = session.peerCertificate?.raw;
    const nowMs = Date.now();
    const { notAfterMs } = readCertificate(certificate ?? new Uint8Array(0));
    // The certificate may have expired: a listener always presents the one that it started with, and then endorses it
    // with its current one.
    const isCurrent = nowMs <= notAfterMs;
    const identity = verifyIdentity(certificate, this.given.trust, Math.min(nowMs, notAfterMs), this.address);
    this.checkExpected(identity);
    this.shown = { identity, certificate: certificate!, isCurrent };
    const stream = await session.createBidirectionalStream();
    this.bytes = new QuicByteStream(session, stream, this, this.options.windowBytes);
    this.bytes.openWindow(await session.createBidirectionalStream());
    const proof = encodeIntroduction(IntroductionKind.proof, proveIdentity(credentials, certificate!));
    this.bytes.write(proof as Uint8Array<ArrayBuffer>, 0, proof.length);
  }

  private onIntroduction({ kind, body, rest }: Introduction): void {
    if (kind === IntroductionKind.refused) {
      const why = Buffer.from(body).toString();
      throw this.unauthenticated(`the other side refused this one: ${why}`);
    }
    const link = new QuicLink(
      this.bytes!,
      peerOf(this.verifyServer(body), this.address),
      this.options.unrefLingerMs,
    );
    this.isSettled = true;
    if (rest.length > 0) link.onData(rest);
    this.outcome.resolve(link);
  }

  /**
   * Returns the server's identity, if its certificate is current or is endorsed by a current certificate of the same
   * instance.
   */
  private verifyServer(endorsement: Uint8Array): VerifiedIdentity {
    const { identity, certificate, isCurrent } = this.shown!;
    const nowMs = Date.now();
    if (endorsement.length === 0) {
      return isCurrent ? identity : verifyIdentity(certificate, this.given.trust, nowMs, this.address);
    }
    const endorser = verifyEndorsement(endorsement, certificate, this.given.trust, nowMs, this.address);
    const isSame = endorser?.node === identity.node && endorser.service === identity.service &&
      endorser.instance === identity.instance;
    if (isSame) return identity;
    throw this.unauthenticated("its renewed certificate belongs to another identity. Do not connect.");
  }

  private checkExpected(found: VerifiedIdentity): void {
    for (const field of ["node", "service", "instance"] as const) {
      const wanted = this.expect[field];
      if (wanted === undefined || wanted === found[field]) continue;
      throw this.unavailable(
        `expected ${field} ${wanted} there, found ${found.instance} of node ${
          found.node.slice(0, 8)
        }. What was known of this ` +
          "address is out of date.",
      );
    }
  }

  private onEnded(): void {
    this.hasEndedSilently = !this.isSettled && this.shown === undefined;
    this.fail(this.unavailable("the other side closed the connection"));
  }

  private onFailed(error: unknown): void {
    if (error instanceof CellError) return this.fail(error);
    const isLate = this.bytes === undefined && performance.now() - this.startedAtMs >= RUNTIME_HANDSHAKE_MS;
    if (isLate) return this.giveUp(RUNTIME_HANDSHAKE_MS);
    const code = errorCodeOf(error);
    if (code === undefined) return this.fail(this.unavailable((error as Error).message));
    const { message, reason } = error as Error & { reason?: string };
    if (isApplicationError(error)) {
      return this.fail(
        code === CloseCode.refused
          ? this.unauthenticated(`the other side refused this one: ${reason || "it does not say why"}`)
          : this.unavailable(`the other side closed the connection${reason ? `: ${reason}` : ""}`),
      );
    }
    const alert = code >= CRYPTO_ERROR ? alertError(code, this.address) : undefined;
    this.fail(alert ?? this.unavailable(message));
  }

  /** Describes how far the handshake got, for errors. */
  private get stage(): string {
    if (this.session === undefined) {
      return isIP(this.given.host) === 0 ? "its name was not found" : "this process was too busy to send anything";
    }
    return this.bytes === undefined
      ? "nothing answered there (it may be down, far away or behind a firewall)"
      : "the other side neither accepted nor refused the connection";
  }

  private unavailable(why: string): CellError {
    return notStartedError("UNAVAILABLE", `connecting to ${this.address} by QUIC: ${why}`);
  }

  private unauthenticated(why: string): CellError {
    return notStartedError("UNAUTHENTICATED", `connecting to ${this.address}: ${why}`);
  }
}
