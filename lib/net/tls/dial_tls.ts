import { type CellError, formatAddress, notStartedError, PathTimer, SECOND } from "../../base/mod.ts";
import { dialTimeoutError, type RemotePeer, type StreamLink } from "../link/mod.ts";
import type { Pipe } from "./relay_byte_pipe.ts";
import { connectPipe } from "./connect_through_relay.ts";
import { connectTcp } from "./connect_tcp.ts";
import { OutboundHandshake, type OutboundOptions } from "./outbound_handshake.ts";
import { clientOptions, type CredentialsSource } from "./secure_options.ts";

/** The default timeout from the start of a dial until the server has admitted this client. */
export const DIAL_MS = 5 * SECOND;

/** The instance to connect to, and how. */
export interface DialTlsOptions extends OutboundOptions {
  /** An address or a name. */
  readonly host: string;
  readonly port: number;
  /** An existing byte stream to that port through a relay (`bytePipe`). @default a TCP connection of its own */
  readonly pipe?: Pipe;
  /** The client's credentials. A joining machine has none, so its server must admit anonymous clients. */
  readonly credentials?: CredentialsSource;
  /** The timeout for the name lookup, the connect and the handshake together, on a near path. @default DIAL_MS */
  readonly timeoutMs?: number;
  /** The expected round trip. The timeout follows it until the connect has measured the path. @default near */
  readonly rttMs?: (() => number | undefined) | undefined;
  /** Cancels the dial. */
  readonly signal?: AbortSignal;
}

/**
 * Connects to an instance with mutual TLS 1.3, and resolves when the server has admitted this client. Throws
 * UNAUTHENTICATED if either side refuses the other's certificate. Throws UNAVAILABLE, with `data.started` false, on a
 * timeout or if the server is not the expected Cell instance. Throws CANCELLED if `signal` aborts.
 */
export async function dialTls(options: DialTlsOptions): Promise<StreamLink<RemotePeer>> {
  const { host, port, pipe, timeoutMs = DIAL_MS, signal } = options;
  const address = formatAddress(host, port);
  const outgoing = new OutboundHandshake(options, address);
  const giveUp = (waitedMs: number): void => outgoing.fail(tooLate(address, waitedMs, outgoing.stage));
  using _whole = new PathTimer(timeoutMs, "handshake", () => outgoing.rttMs ?? options.rttMs?.(), giveUp);
  // The connect gets only one round trip, so that a dead address fails sooner than a slow handshake.
  using _connect = new PathTimer(timeoutMs, "connect", () => options.rttMs?.(), (waitedMs) => {
    if (pipe === undefined && outgoing.rttMs === undefined) giveUp(waitedMs);
  });
  const onAbort = () => outgoing.fail(cancelled(address, signal?.reason));
  signal?.addEventListener("abort", onAbort, { once: true });
  if (signal?.aborted) onAbort();
  else connect(options, outgoing).catch((error: unknown) => outgoing.fail(error));
  try {
    return await outgoing.done;
  } finally {
    signal?.removeEventListener("abort", onAbort);
    if (outgoing.link === undefined) pipe?.destroy();
  }
}

async function connect({ host, port, pipe, credentials }: DialTlsOptions, outgoing: OutboundHandshake): Promise<void> {
  const tls = clientOptions(credentials?.());
  await (pipe === undefined ? connectTcp(host, port, tls, outgoing) : connectPipe(pipe, tls, outgoing));
}

function tooLate(address: string, timeoutMs: number, stage: string): CellError {
  return dialTimeoutError(`connecting to ${address}: ${stage} within ${timeoutMs} ms`);
}

function cancelled(address: string, cause: unknown): CellError {
  return notStartedError("CANCELLED", `connecting to ${address}: it was cancelled`, { cause });
}
