import type { KeyObject, X509Certificate } from "node:crypto";

/*
 * The parts of the runtime's node:quic that this module uses. The declarations on npm describe Node's version, which
 * differs.
 */

/** A socket address in the runtime's form. */
export interface QuicAddress {
  readonly address: string;
  readonly port: number;
}

/** The sending half of a QUIC stream. */
export interface QuicWriter {
  /** The number of bytes that the writer accepts now; null if the stream is closed. */
  readonly desiredSize: number | null;
  /** Copies and queues the whole chunk, or returns false and queues nothing. */
  writeSync(chunk: Uint8Array): boolean;
  /** Returns a promise that resolves when the writer has drained; null if it is not full or the stream is closed. */
  [DRAINABLE](): Promise<unknown> | null;
  /** Sends FIN after the queued bytes. Returns -1 if it cannot do so now. */
  endSync(): number;
}

/** The symbol of the method by which the runtime's writers signal a drain. */
export const DRAINABLE: unique symbol = Symbol.for("Stream.drainableProtocol") as never;

/** A bidirectional stream. */
export interface QuicStream extends AsyncIterable<Uint8Array[]> {
  readonly writer: QuicWriter;
  /** Settles when the stream closes, and rejects with its error, if any. */
  readonly closed: Promise<void>;
  /** The number of bytes that the writer buffers while congestion or flow control blocks sending. */
  highWaterMark: number;
  readonly destroyed: boolean;
  /** The stream id: 0n for the first stream that the client opened, 4n for its second, and so on. */
  readonly id: bigint | null;
  /** `bytesAccumulated` is the number of bytes received but not yet read. */
  readonly stats: { readonly bytesAccumulated: bigint };
  onerror: ((error: Error) => void) | undefined;
  destroy(error?: Error, options?: { code?: number; reason?: string }): void;
}

/** The code and reason with which a session is closed. */
export interface QuicCloseOptions {
  code: number;
  type: "application";
  reason?: string;
}

/** The result of a completed handshake. */
export interface QuicHandshake {
  readonly remote: QuicAddress;
  /** OpenSSL's name for the validation error, such as CERT_HAS_EXPIRED; undefined if the chain is valid. */
  readonly validationErrorCode?: string;
}

/** A connection. */
export interface QuicSession {
  readonly opened: Promise<QuicHandshake>;
  readonly closed: Promise<void>;
  readonly destroyed: boolean;
  /** The peer's own certificate. */
  readonly peerCertificate: X509Certificate | undefined;
  onerror: ((error: Error) => void) | undefined;
  onstream: ((stream: QuicStream) => void) | undefined;
  createBidirectionalStream(options?: { highWaterMark?: number }): Promise<QuicStream>;
  close(options?: QuicCloseOptions): Promise<void>;
  destroy(error?: Error, options?: QuicCloseOptions): void;
  readonly stats: { readonly smoothedRtt: bigint };
}

/** A UDP socket with the connections on it. */
export interface QuicEndpoint {
  readonly address: QuicAddress | undefined;
  readonly destroyed: boolean;
  readonly closed: Promise<void>;
  /** Stops accepting connections, and closes after the last one has ended. */
  close(): Promise<void>;
}

/** The options for creating an endpoint. */
export interface QuicEndpointOptions {
  address?: string;
  maxConnectionsPerHost?: number;
  maxConnectionsTotal?: number;
  disableStatelessReset?: boolean;
}

/** The session options common to clients and servers. */
export interface QuicSessionOptions {
  endpoint: QuicEndpoint | QuicEndpointOptions;
  alpn: string | string[];
  ca: Uint8Array[];
  enableEarlyData: boolean;
  /** The interval between keep-alives on an idle connection, in milliseconds. */
  keepAlive: number;
  transportParams: {
    /** The idle timeout, in seconds. */
    maxIdleTimeout: number;
    initialMaxStreamDataBidiLocal: number;
    initialMaxStreamDataBidiRemote: number;
    initialMaxStreamDataUni: number;
    initialMaxData: number;
    initialMaxStreamsBidi: number;
    initialMaxStreamsUni: number;
    maxDatagramFrameSize: number;
  };
}

/** The session options of a server. */
export interface QuicListenOptions extends QuicSessionOptions {
  sni: { [name: string]: { keys: KeyObject[]; certs: Uint8Array[] } };
  verifyClient: boolean;
}

/** The session options of a client. */
export interface QuicConnectOptions extends QuicSessionOptions {
  keys: KeyObject[];
  certs: Uint8Array[];
  servername: string;
  verifyPeer: "manual";
}

/** The parts of the `node:quic` module that Cell uses. */
export interface QuicRuntime {
  readonly QuicEndpoint: new (options: QuicEndpointOptions) => QuicEndpoint;
  listen(onSession: (session: QuicSession) => void, options: QuicListenOptions): Promise<QuicEndpoint>;
  connect(address: string, options: QuicConnectOptions): Promise<QuicSession>;
}

let loading: Promise<QuicRuntime> | undefined;

/** The runtime's QUIC, loaded when it is first needed (15 ms). */
export function loadQuic(): Promise<QuicRuntime> {
  return loading ??= importQuietly();
}

/** Imports node:quic without its warning that it is experimental. Other warnings are still emitted. */
async function importQuietly(): Promise<QuicRuntime> {
  const { emitWarning } = process;
  process.emitWarning = ((...args: Parameters<typeof emitWarning>) => {
    if (String(args[1]) === "ExperimentalWarning" && String(args[0]).startsWith("quic ")) return;
    return emitWarning.apply(process, args);
  }) as typeof emitWarning;
  try {
    return await import("node:quic") as unknown as QuicRuntime;
  } finally {
    process.emitWarning = emitWarning;
  }
}
