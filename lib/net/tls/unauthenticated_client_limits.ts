import { SECOND } from "../../base/mod.ts";

/** A listener's limits for unauthenticated clients. */
export interface TlsLimits {
  /**
   * The timeout from a client's first byte to its certificate. A longer time helps clients on slow networks, but lets
   * idle clients hold their slot for longer.
   * @default 5_000
   */
  handshakeMs: number;
  /** How long an admitted client without a certificate may stay connected. @default 60_000 */
  anonymousMs: number;
  /**
   * The maximum number of unauthenticated clients: handshakes, and links without a certificate. One more evicts the
   * oldest; an honest client finishes before the rate limits admit this many others. A handshake takes 25 KiB. A lower
   * limit makes it easier to lock clients out.
   * @default 512
   */
  unauthenticatedMax: number;
  /** Like `unauthenticatedMax`, for one IPv4 address or one IPv6 /64. @default 64 */
  unauthenticatedPerAddressMax: number;
  /**
   * The maximum rate of new connections, with a burst of one second's worth. A handshake takes 0.7 ms of CPU, so the
   * default lets unauthenticated peers use a third of a core.
   * @default 400
   */
  connectionsPerSecond: number;
  /** Like `connectionsPerSecond`, for one IPv4 address or one IPv6 /64. @default 100 */
  connectionsPerSecondPerAddress: number;
}

export const DEFAULT_TLS_LIMITS: TlsLimits = {
  handshakeMs: 5 * SECOND,
  anonymousMs: 60 * SECOND,
  unauthenticatedMax: 512,
  unauthenticatedPerAddressMax: 64,
  connectionsPerSecond: 400,
  connectionsPerSecondPerAddress: 100,
};
