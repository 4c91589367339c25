import { CellError, errorCode, MS, plainHost, PORT_MAX, SECOND } from "../../base/mod.ts";
import { RawDatagramSocket, resendSooner, tcpBacklog } from "../../host/sys/mod.ts";
import type { ByteStream, StreamLink, TcpState } from "../link/mod.ts";

/**
 * After this long without a byte the kernel asks whether the other machine is still there, once a second, and gives the
 * connection up after ten questions: a machine that lost its power says nothing. Together that is QUIC's `idleMs`.
 * The kernel asks only while nothing is unacknowledged. A connection with calls has `DeadPeerDetector` of `lib/rpc`.
 */
export const KEEP_ALIVE_MS = 5 * SECOND;
/**
 * A lone call whose packet is lost waits so long, and a round trip. A peer may delay its acknowledgement by 40 ms, so a shorter
 * wait would resend packets that have arrived.
 */
const RESEND_MS = 50 * MS;

/** Ports from `from` to `to`, both included. */
export interface PortRange {
  readonly from: number;
  readonly to: number;
}

/** Bytes leave at once, a loss is repaired soon, and the death of the other machine is noticed. */
export function prepare(socket: Pick<Bun.Socket, "setNoDelay" | "setKeepAlive"> & Pick<ByteStream, "fd">): void {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
  if (socket.fd !== undefined) resendSooner(socket.fd, RESEND_MS);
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
    lostAddress: backlog.bytes > 0 && isLost(address) ? address : undefined,
  };
}

/** Asks by binding a socket. The list of interfaces would also leave out an address whose cable is pulled for a moment. */
function isLost(address: string): boolean {
  try {
    new RawDatagramSocket(address, 0, false).close();
    return false;
  } catch (error) {
    return errorCode(error) === "EADDRNOTAVAIL";
  }
}

/** The ports that may be taken, in order. Throws INVALID_ARGUMENT for numbers that are no ports. */
export function portsOf(port: number | PortRange): number[] {
  const { from, to } = typeof port === "number" ? { from: port, to: port } : port;
  const isPort = (number: number) => Number.isInteger(number) && number >= 0 && number <= PORT_MAX;
  const isRange = isPort(from) && isPort(to) && from <= to && (typeof port === "number" || from > 0);
  if (!isRange) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `choosing a port: expected 0 to ${PORT_MAX}, or a range that begins at 1 or more, found ${
        from === to ? from : `${from}-${to}`
      }`,
    );
  }
  return Array.from({ length: to - from + 1 }, (_, index) => from + index);
}
