import { LineQuota, MINUTE, setBounded } from "../../base/mod.ts";
import { networkOf } from "../../net/tls/mod.ts";

/** The maximum number of source networks tracked. Beyond it, the oldest is evicted. */
export const NETWORKS_MAX = 256;
/**
 * The maximum number of log lines about invalid tokens per minute. A later line includes the suppressed attempts in its
 * count.
 */
export const LINES_MAX = 10;
/** A source network is logged at its first invalid join token, then at the 10th, the 100th and so on. */
const LINE_FACTOR = 10;

interface Tally {
  count: number;
  /** The count at which the next line is logged. */
  nextLineAt: number;
}

/**
 * Logs invalid join tokens by source network, so that an operator can find a machine that keeps retrying an old token.
 * It blocks no address: a token of 128 bits cannot be guessed, and machines with valid tokens may share the address.
 */
export class InvalidTokenLog {
  readonly #tallies = new Map<string, Tally>();
  readonly #lines = new LineQuota(LINES_MAX, MINUTE);

  constructor(private readonly log: (line: string) => void) {}

  /** The number of networks tracked. */
  get size(): number {
    return this.#tallies.size;
  }

  /** Records an invalid token from `address`, a host without a port. */
  add(address: string): void {
    const network = describeNetwork(address);
    const tally = this.#tallies.get(network) ?? { count: 0, nextLineAt: 1 };
    if (tally.count === 0) setBounded(this.#tallies, network, tally, NETWORKS_MAX);
    tally.count++;
    if (tally.count < tally.nextLineAt || this.#lines.take(performance.now()) === undefined) return;
    while (tally.nextLineAt <= tally.count) tally.nextLineAt *= LINE_FACTOR;
    const tokens = tally.count === 1 ? "a join token" : `${tally.count} join tokens`;
    this.log(`warn: ${tokens} that cannot be used came from ${network}, the last one from ${address}`);
  }
}

/** Returns the /24 of an IPv4 address or the /64 of an IPv6 address, which usually has a single owner. */
function describeNetwork(address: string): string {
  const plain = address.replace(/^\[|\]$/g, "");
  return plain.includes(":") ? `${networkOf(plain)}::/64` : `${plain.slice(0, plain.lastIndexOf("."))}.0/24`;
}
