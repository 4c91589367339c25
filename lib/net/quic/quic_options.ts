import { MIB, SECOND } from "../../base/mod.ts";

/** The timeouts and limits of QUIC connections. */
export interface QuicOptions {
  /**
   * The timeout from a connection's first packet to mutual authentication: two round trips plus retransmissions. A
   * longer time helps on lossy networks, but lets clients that never finish hold their slot for longer.
   * @default 5_000
   */
  handshakeMs: number;
  /**
   * The idle timeout: the connection is lost after this long without a packet from the peer. The smaller value of both
   * sides applies, in whole seconds. It is the only way to detect a crashed peer. A shorter time detects that sooner; a
   * longer time survives longer outages.
   * @default 15_000
   */
  idleMs: number;
  /** The interval between keep-alives on an idle connection: at most a third of `idleMs`. @default 5_000 */
  keepAliveMs: number;
  /**
   * How long a dialed connection stays open after `Link.unref`, in a process that does not listen. The runtime's QUIC
   * sockets keep a process alive, so a script would otherwise never exit. A longer time saves a busy script handshakes;
   * a shorter time lets it exit sooner.
   * @default 250
   */
  unrefLingerMs: number;
  /**
   * The receive window: the maximum number of unread bytes that the peer may send, and so the most that a paused reader
   * buffers. Throughput is at most one window per round trip: 4 MiB allow 80 MB/s at 50 ms.
   * @default 4 MiB
   */
  windowBytes: number;
  /**
   * The maximum number of unauthenticated clients of a listener. One more evicts the oldest. An honest client needs two
   * round trips, so it succeeds if fewer than this many arrive in that time. Each takes about 60 KiB.
   * @default 512
   */
  unauthenticatedMax: number;
}

export const DEFAULT_QUIC_OPTIONS: QuicOptions = {
  handshakeMs: 5 * SECOND,
  idleMs: 15 * SECOND,
  keepAliveMs: 5 * SECOND,
  unrefLingerMs: 250,
  windowBytes: 4 * MIB,
  unauthenticatedMax: 512,
};

/** The shortest possible idle timeout. */
export const IDLE_MS_MIN = 1 * SECOND;
