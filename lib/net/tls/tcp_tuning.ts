import { CellError, errorCode, isSlowPath, MS, plainHost, PORT_MAX, SECOND } from "../../base/mod.ts";
import { RawDatagramSocket, resendSooner, spaceKeepAlives, tcpBacklog, tcpRttMs } from "../../host/sys/mod.ts";
import type { ByteStream, StreamLink, TcpState } from "../link/mod.ts";

/**
 * The idle time before TCP keep-alive starts, which detects a machine that has lost power. The kernel then probes once
 * a second and closes the connection after ten probes, so the total equals QUIC's `idleMs`. It probes only while no
 * data is unacknowledged; connections with calls in flight use `DeadPeerDetector` in `lib/rpc`.
 */
export const KEEP_ALIVE_MS = 5 * SECOND;
/**
 * The minimum retransmission timeout. A single call whose packet is lost waits this long plus a round trip. A peer may
 * delay its acknowledgement by 40 ms, so a shorter timeout would resend packets that have arrived.
 */
const RESEND_MS = 50 * MS;

/** Ports from `from` to `to`, both included. */
export interface PortRange {
  readonly from: number;
  readonly to: number;
}

/**
 * Configures a TCP socket: no Nagle delay, keep-alive, and a short retransmission timeout. Returns the round trip of its
 * connect, where the kernel tells it.
 */
export function prepare(
  socket: Pick<Bun.Socket, "setNoDelay" | "setKeepAlive"> & Pick<ByteStream, "fd">,
): number | undefined {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
  if (socket.fd === undefined) return undefined;
  resendSooner(socket.fd, RESEND_MS);
  const rttMs = tcpRttMs(socket.fd);
  // Ten probes within ten seconds would end a connection before the first answer can arrive.
  if (isSlowPath(rttMs)) spaceKeepAlives(socket.fd, rttMs);
  return rttMs;
}

/** See `Link.readTcpState`. The backlog counts the bytes of TLS as well, so `deliveredBytes` errs on the low side. */
export function readTcpState({ fd, localAddress }: ByteStream, link: StreamLink): TcpState | undefined {
  const backlog = fd === undefined ? undefined : tcpBacklog(fd);
  if (backlog === undefined || localAddress === undefined) return undefined;
  const address = plainHost(localAddress);
  return {
    receivedBytes: link.receivedBytes,
    deliveredBytes: link.leftBytes - backlog.bytes,
    isPeerFull: backlog.isPeerFull,
    backlog,
    lostAddress: backlog.bytes > 0 && isLost(address) ? address : undefined,
  };
}

/**
 * Whether this machine has lost an address. It tests by binding a socket, because the list of interfaces also omits an
 * address whose cable is briefly unplugged.
 */
function isLost(address: string): boolean {
  try {
    new RawDatagramSocket(address, 0, false).close();
    return false;
  } catch (error) {
    return errorCode(error) === "EADDRNOTAVAIL";
  }
}

/** Expands a port or range into the ports to try, in order. Throws INVALID_ARGUMENT for invalid port numbers. */
export function portsOf(port: number | PortRange): number[] {
  const { from, to } = typeof port === "number" ? { from: port, to: port } : port;
  const isPort = (number: number) => Number.isInteger(number) && number >= 0 && number <= PORT_MAX;
  const isRange = isPort(from) && isPort(to) && from <= to && (typeof port === "number" || from > 0);
  if (!isRange) {
    const expected = `0 to ${PORT_MAX}, or a range that begins at 1 or more`;
    const found = from === to ? from : `${from}-${to}`;
    throw new CellError("INVALID_ARGUMENT", `choosing a port: expected ${expected}, found ${found}`);
  }
  return Array.from({ length: to - from + 1 }, (_, index) => from + index);
}
