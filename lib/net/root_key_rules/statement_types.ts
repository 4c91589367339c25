import { MINUTE } from "../../base/mod.ts";

/** A root's id, computed from its public key as a node's is. The founder's is the cluster's id. */
export type RootId = string;

/**
 * How long a vote to demote an authority stays valid. The operator has a day to collect the other authorities' votes.
 */
export const VOTE_LIFETIME_MS = 24 * 60 * MINUTE;

/** A statement whose signature has been verified. */
interface Signed {
  /** A hash of `bytes`. */
  readonly id: string;
  readonly signer: RootId;
  /** The signed encoding of the statement. The rules use only its length. */
  readonly bytes: Uint8Array;
}

/** A signed statement that allows a further key to certify nodes. The new root key ranks below its signer. */
export interface Grant extends Signed {
  readonly kind: "grant";
  readonly root: RootId;
  /** The node that has the key; undefined for a recovery key. */
  readonly node: string | undefined;
  /**
   * The node that has the signer's key. `RootList` uses it to learn which node has the founder's key, since that key
   * has no grant of its own.
   */
  readonly signerNode: string | undefined;
}

/** An authority's vote to demote another authority. */
export interface Vote extends Signed {
  readonly kind: "vote";
  readonly target: RootId;
  readonly atMs: number;
}

/** A signed statement that removes a root key's right to admit and remove nodes. */
export interface Demotion extends Signed {
  readonly kind: "demotion";
  readonly target: RootId;
  readonly atMs: number;
  /**
   * The authorities that the demotion's signer knew. The majority is computed from this list, so that all nodes get the
   * same result.
   */
  readonly authorities: readonly RootId[];
  /** The votes of other authorities. The demotion's signature counts as its signer's vote. */
  readonly votes: readonly Vote[];
  /**
   * The ids of the grants and demotions that the demoted key has signed and that stay valid. Its other statements
   * become void.
   */
  readonly cited: readonly string[];
  /** The members whose certificates from the demoted key stay valid until they are renewed. */
  readonly members: ReadonlySet<string>;
}

export type Statement = Grant | Vote | Demotion;

/**
 * Whether a vote is recent enough to count for a demotion signed at `atMs`. The vote may also be dated after the
 * demotion, because the nodes' clocks differ.
 */
export function isFresh(vote: Vote, atMs: number): boolean {
  return Math.abs(atMs - vote.atMs) <= VOTE_LIFETIME_MS;
}

/** Returns the smallest number that is more than half of `authorities`. */
export function majorityOf(authorities: number): number {
  return Math.floor(authorities / 2) + 1;
}
