import { KeyedBuckets, packIp, plainHost } from "../../base/mod.ts";

/** The datagrams that one network gets in a second, and at once after a pause. */
export const REPLIES_PER_SECOND = 100;
/** The maximum number of tracked networks. The least recently seen one is dropped. */
const NETWORKS_MAX = 50_000;
/** A network is a /24 of IPv4 or a /56 of IPv6, because a flood of any of its addresses fills the same line. */
const IPV4_PREFIX_BYTES = 3;
const IPV6_PREFIX_BYTES = 7;

/**
 * Response rate limiting, as in BIND. The sender of a datagram can be forged, and the replies then flood a third party.
 * Beyond the rate, every second query gets an empty, truncated reply, which is no larger than the query. So a real
 * resolver in that network still gets its answer, over TCP.
 */
export class ReplyRate {
  readonly #buckets = new KeyedBuckets(REPLIES_PER_SECOND, REPLIES_PER_SECOND, NETWORKS_MAX);
  #excess = 0;

  /** Counts a query from an IP address, and returns what to do with it. */
  judge(address: string, nowMs: number): "answer" | "truncate" | "drop" {
    const ip = packIp(plainHost(address));
    const network = ip.slice(0, ip.length === 4 ? IPV4_PREFIX_BYTES : IPV6_PREFIX_BYTES);
    if (this.#buckets.of(network, nowMs).take(nowMs)) return "answer";
    return this.#excess++ % 2 === 0 ? "truncate" : "drop";
  }
}
