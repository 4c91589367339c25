import { setBounded } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, ipOf } from "./compact_address.ts";

/** The number of most recent voters that count. */
const VOTERS_MAX = 16;
/** The minimum number of votes for an address before the node derives a new id from it. */
const VOTES_MIN = 3;

/** Learns a node's own address from what others say they see (BEP 42). Each subnet has one vote. */
export class ExternalAddressVotes {
  /** The address that each voter saw, oldest vote first. */
  readonly #votes = new Map<Binary, Address>();
  #leading: Address | undefined;
  #isCertain = false;

  /** This node's address as most voters last reported it; undefined until there has been a majority. */
  get address(): Address | undefined {
    return this.#leading;
  }

  /** Whether `address` has enough votes to derive a node id from it. */
  get isCertain(): boolean {
    return this.#isCertain;
  }

  clear(): void {
    this.#votes.clear();
    this.#leading = undefined;
    this.#isCertain = false;
  }

  vote(voter: Binary, seen: Address): void {
    setBounded(this.#votes, voter, seen, VOTERS_MAX);
    if (seen === this.#leading && this.#isCertain) return;
    // Count votes by IP address only, because a NAT may show each voter a different port.
    const ip = ipOf(seen);
    let count = 0;
    for (const vote of this.#votes.values()) if (vote.startsWith(ip)) count++;
    if (2 * count <= this.#votes.size) return;
    this.#leading = seen;
    this.#isCertain = count >= VOTES_MIN;
  }
}
