import { CellError, certainlyNotStarted, formatPublicKey, notStartedError, toCellError } from "../../base/mod.ts";
import {
  alertError,
  alertOfErrorCode,
  createPinnedTrust,
  type Identity,
  readCertificate,
  shortId,
  type Trust,
} from "../identity/mod.ts";
import { type ByteStream, type RemotePeer, StreamLink } from "../link/mod.ts";
import { AdmissionReader } from "./admission_frame.ts";
import type { LinkRegistry } from "./revocable_link_registry.ts";
import { type PresentedCertificates, verifyPresented } from "./peer_certificate.ts";
import { PROTOCOL } from "./secure_options.ts";
import { readTcpState } from "./tcp_tuning.ts";
import { reasonOf } from "./tls_errors.ts";

/** The identity that the server must have. An omitted field matches anything. */
export interface Expected {
  readonly node?: string;
  readonly service?: string;
  readonly instance?: string;
}

/** Trust in an authority by its fingerprint alone, as a joining machine has it from its token. */
export interface Pin {
  /** SHA-256 of the public key of the authority (DER SubjectPublicKeyInfo), 32 bytes. */
  readonly authorityFingerprint: Uint8Array;
}

/** Trust in a server of `listenOpen` by its own key. The link's peer has that key as its `cluster` and `node`. */
export interface KeyPin {
  /** Throws unless the server may have this raw public key. */
  assertKey(publicKey: Uint8Array): void;
  /** The service to ask for. Only a server with an accepted key learns it. */
  readonly asksFor: string;
}

/** The options of an `OutboundHandshake`. */
export interface OutboundOptions {
  readonly trust: Trust | Pin | KeyPin;
  /** The instance that must answer there. @default any of the cluster */
  readonly expect?: Expected;
  /** Called when the port has been reached and the handshake begins. A relayed connect has no `rttMs`. */
  readonly onConnected?: ((rttMs: number | undefined) => void) | undefined;
  /** The registry that tracks the open link, so that it can be closed when its node is revoked. */
  readonly registry?: LinkRegistry;
}

/**
 * The client side of a new connection: the handshake, the certificate check and the server's admission, which result in
 * a link.
 */
export class OutboundHandshake {
  private stream: ByteStream | undefined;
  private peer: RemotePeer | undefined;
  /** The link, once the server has admitted this client. */
  link: StreamLink<RemotePeer> | undefined;
  /** The round trip of the TCP connect, once that has succeeded. */
  rttMs: number | undefined;
  readonly startedAtMs: number = performance.now();
  private readonly admission: AdmissionReader;
  private readonly outcome = Promise.withResolvers<StreamLink<RemotePeer>>();
  private isSettled = false;

  /** `address` is the server's address. */
  constructor(private readonly options: OutboundOptions, private readonly address: string) {
    this.admission = new AdmissionReader(address);
  }

  /** Describes how far the handshake got, for errors. */
  get stage(): string {
    if (this.stream === undefined) return "nothing answered there";
    return this.peer === undefined
      ? "the other side did not finish the handshake"
      : "the other side neither accepted nor refused the connection";
  }

  /** The link, once the server has let this side in. */
  get done(): Promise<StreamLink<RemotePeer>> {
    return this.outcome.promise;
  }

  /** Attaches the connected stream, on which the TLS handshake now begins. */
  begin(stream: ByteStream, rttMs?: number): void {
    this.stream = stream;
    this.rttMs = rttMs;
    // The connection may have opened after the dial was given up.
    if (this.isSettled) stream.terminate();
    else this.options.onConnected?.(rttMs);
  }

  /**
   * Verifies the server at the end of the TLS handshake. The client's certificate has not been sent yet, and never is
   * if this fails.
   */
  onHandshake(shown: PresentedCertificates, error: Error | null): void {
    if (this.isSettled) return;
    const { leaf } = shown;
    if (leaf === undefined) return this.fail(this.handshakeError(error));
    if (shown.protocol !== PROTOCOL) {
      return this.fail(
        refusal(this.address, `it does not speak ${PROTOCOL}. Is another version of cell there, or another program?`),
      );
    }
    try {
      const { trust, expect = {} } = this.options;
      if ("assertKey" in trust) return this.askFor(trust, leaf);
      const identity = verifyPresented(shown, this.trustOf(trust, shown), this.address);
      checkExpected(identity, expect, this.address);
      this.peer = { kind: "instance", ...identity, address: this.address };
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  onData(chunk: Uint8Array): void {
    if (this.link !== undefined) return this.link.onData(chunk);
    if (this.isSettled || this.stream === undefined || this.peer === undefined) return;
    try {
      const rest = this.admission.push(chunk);
      if (rest === undefined) return;
      const link = this.link = new StreamLink(this.stream, this.peer, "tls", { gathers: true, readTcpState });
      link.pathRttMs = this.rttMs;
      this.isSettled = true;
      this.options.registry?.add(link);
      if (rest.length > 0) link.onData(rest);
      this.outcome.resolve(link);
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  onDrain(): void {
    this.link?.onDrain();
  }

  /** The connection is gone. */
  onClosed(error?: Error | null): void {
    const { link } = this;
    if (link === undefined) return this.fail(this.handshakeError(error ?? null));
    this.options.registry?.remove(link);
    link.onClosed(error ?? undefined);
  }

  /** Aborts the handshake. No request was sent, so the error is marked as not started. */
  fail(error: unknown): void {
    if (this.isSettled) return;
    this.isSettled = true;
    this.stream?.terminate();
    this.outcome.reject(notStarted(toCellError(error, "INTERNAL")));
  }

  private askFor({ assertKey, asksFor }: KeyPin, leaf: Uint8Array): void {
    const { publicKey } = readCertificate(leaf);
    assertKey(publicKey);
    const key = formatPublicKey(publicKey);
    const identity = { cluster: key, node: key, nodeName: "host", service: asksFor, instance: asksFor };
    this.peer = { kind: "instance", ...identity, askedFor: asksFor, address: this.address };
    const line = new TextEncoder().encode(`${asksFor}\n`);
    this.stream?.write(line, 0, line.length);
  }

  private trustOf(trust: Trust | Pin, shown: PresentedCertificates): Trust {
    if (!("authorityFingerprint" in trust)) return trust;
    const authority = shown.chain().at(-1);
    if (authority === undefined) {
      throw refusal(this.address, "it did not show the certificate of its cluster's authority");
    }
    return createPinnedTrust(authority, trust.authorityFingerprint);
  }

  /** Returns the error for a failed handshake, based on the server's alert if it sent one. */
  private handshakeError(error: Error | null): CellError {
    const { address } = this;
    if (error instanceof CellError) return error;
    const alert = error === null ? undefined : alertOfErrorCode(error.message);
    const refused = alert === undefined ? undefined : alertError(alert, address);
    if (refused !== undefined) return refused;
    const why = error === null ? "it closed the connection" : reasonOf(error);
    return notStartedError(
      "UNAVAILABLE",
      `connecting to ${address}: the handshake failed: ${why}. It takes no more connections now, or is another program.`,
      { cause: error ?? undefined },
    );
  }
}

function checkExpected(found: Identity, expected: Expected, address: string): void {
  for (const field of ["node", "service", "instance"] as const) {
    const wanted = expected[field];
    if (wanted === undefined || wanted === found[field]) continue;
    const why = `expected ${field} ${wanted} there, found ${found.instance} of node ${shortId(found.node)}`;
    throw notStartedError("UNAVAILABLE", `connecting to ${address}: ${why}. The known address is out of date.`);
  }
}

function notStarted(error: CellError): CellError {
  if (certainlyNotStarted(error)) return error;
  const { code, message, retryable, data } = error;
  const details = typeof data === "object" && data !== null ? data : {};
  return new CellError(code, message, { retryable, cause: error, data: { ...details, started: false } });
}

function refusal(address: string, why: string): CellError {
  return notStartedError("UNAUTHENTICATED", `connecting to ${address}: ${why}`);
}
