import { assert } from "../../../base/mod.ts";
import {
  FOREIGN_RECORDS_MAX,
  FOREIGN_WINDOW_MS,
  INCARNATION_JUMP_MAX,
  INCARNATION_MAX,
  RECORD_BYTES_MAX,
} from "./protocol_limits.ts";
import type { RecordReader, Self } from "./member.ts";

/**
 * The outcome of a claim against this node: ignored as outdated, ignored as too far ahead, to be refuted later, or
 * refuted.
 */
export type RefutationResult = "stale" | "jump" | "later" | "refuted";

/**
 * This node's own incarnation and record. Only this class raises the incarnation: to refute an accusation, to supersede
 * a record signed by an earlier run (or by another process with the same key), or to publish a changed record.
 *
 * Accusations are unsigned, so one is ignored if its incarnation is more than INCARNATION_JUMP_MAX above this node's.
 * Otherwise a claim of 2^53 - 1 would leave no number to refute with. A record with this node's signature is accepted
 * at any incarnation.
 */
export class OwnIncarnation {
  record: Uint8Array;
  address: string;
  /** When `settle` should be called, to supersede a record that another process has signed with this node's key. */
  settleAtMs = Infinity;
  #owedAbove = -1;
  #foreignRefutedAtMs = -Infinity;
  #foreignRecords = 0;
  #firstForeignAtMs = 0;

  constructor(
    private readonly self: Self,
    private readonly readRecord: RecordReader,
    public incarnation: number,
    /**
     * The minimum interval between refutations of records that another process has signed with this node's key. Two
     * processes with one key would otherwise outbid each other at full speed.
     */
    private readonly foreignMsMin: number,
  ) {
    this.record = new Uint8Array();
    this.address = "";
    this.raise(incarnation);
  }

  /** Signs a record at `incarnation`. Throws INTERNAL if other nodes would reject the record. */
  raise(incarnation: number): void {
    assert(incarnation >= 0 && incarnation <= INCARNATION_MAX, `no incarnation: ${incarnation}`);
    const record = this.self.record(incarnation);
    assert(
      record.length >= 1 && record.length <= RECORD_BYTES_MAX,
      `this node's record has ${record.length} bytes; expected 1 to ${RECORD_BYTES_MAX}`,
    );
    const facts = this.readRecord(this.self.id, incarnation, record);
    assert(facts !== undefined, `this node's record at incarnation ${incarnation} is refused by its own reader`);
    this.incarnation = incarnation;
    this.record = record;
    this.address = facts.address;
  }

  /** Handles a claim that this node has failed, has left or is suspect. */
  accused(incarnation: number): RefutationResult {
    if (incarnation < this.incarnation) return "stale";
    if (incarnation > this.incarnation + INCARNATION_JUMP_MAX || incarnation >= INCARNATION_MAX) return "jump";
    this.raise(incarnation + 1);
    return "refuted";
  }

  /** Handles a foreign record: one signed with this node's key, but not by this run. */
  foreign(incarnation: number, nowMs: number): RefutationResult {
    if (incarnation >= INCARNATION_MAX) return "jump";
    if (nowMs - this.#firstForeignAtMs > FOREIGN_WINDOW_MS) {
      this.#firstForeignAtMs = nowMs;
      this.#foreignRecords = 0;
    }
    if (incarnation > this.#owedAbove) this.#foreignRecords++;
    this.#owedAbove = Math.max(this.#owedAbove, incarnation);
    const dueMs = this.#foreignRefutedAtMs + this.foreignMsMin;
    if (nowMs >= dueMs) return this.settle(nowMs);
    this.settleAtMs = dueMs;
    return "later";
  }

  /**
   * Whether another running process seems to use this node's key: more records signed with it have arrived than an
   * earlier run of this node explains.
   */
  get hasDouble(): boolean {
    return this.#foreignRecords >= FOREIGN_RECORDS_MAX;
  }

  /** Raises this node's incarnation above that of every record that another process has signed with its key. */
  settle(nowMs: number): RefutationResult {
    this.settleAtMs = Infinity;
    this.#foreignRefutedAtMs = nowMs;
    if (this.#owedAbove < this.incarnation) return "stale";
    this.raise(this.#owedAbove + 1);
    return "refuted";
  }
}
