import { MIB, TokenBucket } from "../../base/mod.ts";

/**
 * A service is busy if more commits than this share their rounds with others. Below that, such as during a migration,
 * the gain would not be worth a thread and a disk that may be torn.
 */
const SHARED_COMMITS = { perSecond: 10, burst: 100 };
/** The agent hashes this much in less time than a fast disk takes for the syncs of one commit. */
const HASHED_BYTES_PER_COMMIT = MIB;
/** Rounds differ in size, so gains and losses are carried over, up to this amount. */
const BALANCE_BYTES_MAX = 256 * MIB;

/** The commits with a rollback journal for which one round of the gate waits. */
export interface Round {
  readonly commits: number;
  /** The size of their databases. */
  readonly databaseBytes: number;
}

/**
 * Decides whether putting off syncs pays. Without its syncs a journal is often gone before the agent has opened it, and
 * the agent then hashes the whole database for that round (`capture/journal_watch.ts`).
 */
export class CommitLoad {
  readonly #shared: TokenBucket;
  /** The time that the syncs take, as bytes that could be hashed, less the bytes that would have to be. */
  #balanceBytes = 0;

  constructor(nowMs: number) {
    this.#shared = new TokenBucket(SHARED_COMMITS.perSecond, SHARED_COMMITS.burst, nowMs);
  }

  /** Counts a round, and judges the load up to it. */
  isWorthDeferring({ commits, databaseBytes }: Round, nowMs: number): boolean {
    const balanceBytes = this.#balanceBytes + commits * HASHED_BYTES_PER_COMMIT - databaseBytes;
    this.#balanceBytes = Math.max(-BALANCE_BYTES_MAX, Math.min(balanceBytes, BALANCE_BYTES_MAX));
    let shared = commits - 1;
    while (shared > 0 && this.#shared.take(nowMs)) shared--;
    return shared > 0 && this.#balanceBytes > 0;
  }
}
