import { CellError } from "../../base/mod.ts";
import { listenQuic, type ListenQuicOptions, type QuicListener } from "../../net/quic/mod.ts";
import { listenTls, type ListenTlsOptions, type TlsListener } from "../../net/tls/mod.ts";

/** The maximum number of ephemeral ports to try in search of one that is free for both UDP and TCP. */
const ATTEMPTS_MAX = 16;

/** An agent's QUIC and TLS listeners, which share one port number. */
export interface NodePorts {
  readonly quic: QuicListener;
  readonly tls: TlsListener;
  readonly port: number;
}

/**
 * Listens for QUIC and for TLS at the first number of `ports` that is free for both; 0 is any. Throws ALREADY_EXISTS when
 * none is.
 */
export async function listenAtOnePort(
  ports: readonly number[],
  tls: Omit<ListenTlsOptions, "port">,
  quic: Omit<ListenQuicOptions, "port">,
): Promise<NodePorts> {
  // A number that the kernel gives for TCP may be taken for UDP.
  const attempts = ports.flatMap((port) => port === 0 ? new Array<number>(ATTEMPTS_MAX).fill(0) : [port]);
  let failure: CellError | undefined;
  for (const port of attempts) {
    try {
      return await listenAtBoth(port, tls, quic);
    } catch (error) {
      if (!(error instanceof CellError) || error.code !== "ALREADY_EXISTS") throw error;
      failure ??= error;
    }
  }
  throw failure ?? new CellError("INVALID_ARGUMENT", "listening: expected a port, found none");
}

/**
 * Returns the ports to try, best first. A configured non-zero port is the only candidate. Otherwise the order is the
 * `last` port used, because other nodes remember it, then `usual` (unless 0 is configured), then any port. With
 * `isPinned`, only `last` is tried.
 */
export function portsToTry(configured: number | undefined, last: number, usual: number, isPinned = false): number[] {
  if (configured !== undefined && configured !== 0) return [configured];
  if (isPinned && last !== 0) return [last];
  const numbers = [last, configured === undefined ? usual : 0].filter((port) => port !== 0);
  return [...new Set(numbers), 0];
}

async function listenAtBoth(
  port: number,
  tls: Omit<ListenTlsOptions, "port">,
  quic: Omit<ListenQuicOptions, "port">,
): Promise<NodePorts> {
  const tlsListener = await listenTls({ ...tls, port });
  try {
    const quicListener = await listenQuic({ ...quic, port: tlsListener.port });
    return { tls: tlsListener, quic: quicListener, port: tlsListener.port };
  } catch (error) {
    await tlsListener.close();
    throw error;
  }
}
