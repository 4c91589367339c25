import { LineQuota, MINUTE, setBounded } from "../../base/mod.ts";
import { networkOf } from "../../net/tls/mod.ts";

/** Networks that are remembered; one more makes the one that was heard of first forgotten. */
export const NETWORKS_MAX = 256;
/** Lines about wrong tokens in a minute. A later line counts the tokens that had none. */
export const LINES_MAX = 10;
/** A network has a line for its first wrong token, then for the 10th, the 100th and so on. */
const LINE_FACTOR = 10;

interface Tally {
  count: number;
  /** Told when the network has shown so many. */
  nextLineAt: number;
}

/**
 * Counts wrong join tokens by the network that they come from, for the log: a board that tries an old token for ever is to
 * be found. Nobody is kept out for them. A token has 128 bits, which no number of attempts finds, and behind one address there
 * may be machines with wrong tokens and with right ones.
 */
export class InvalidTokenLog {
  readonly #tallies = new Map<string, Tally>();
  readonly #lines = new LineQuota(LINES_MAX, MINUTE);

  constructor(private readonly log: (line: string) => void) {}

  /** Networks that are remembered. */
  get size(): number {
    return this.#tallies.size;
  }

  /** A machine at `address`, which has no port, has shown a token that admits nobody. */
  add(address: string): void {
    const network = describeNetwork(address);
    const tally = this.#tallyOf(network);
    tally.count++;
    if (tally.count < tally.nextLineAt || this.#lines.take(performance.now()) === undefined) return;
    while (tally.nextLineAt <= tally.count) tally.nextLineAt *= LINE_FACTOR;
    const tokens = tally.count === 1 ? "a join token" : `${tally.count} join tokens`;
    this.log(`warn: ${tokens} that cannot be used came from ${network}, the last one from ${address}`);
  }

  #tallyOf(network: string): Tally {
    let tally = this.#tallies.get(network);
    if (tally === undefined) {
      setBounded(this.#tallies, network, tally = { count: 0, nextLineAt: 1 }, NETWORKS_MAX);
    }
    return tally;
  }
}

/** The /24 of an IPv4 address, the /64 of an IPv6 one: what one owner has, as a rule. */
function describeNetwork(address: string): string {
  const plain = address.replace(/^\[|\]$/g, "");
  return plain.includes(":") ? `${networkOf(plain)}::/64` : `${plain.slice(0, plain.lastIndexOf("."))}.0/24`;
}
