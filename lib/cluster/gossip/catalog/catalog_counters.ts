import { assert } from "../../../base/mod.ts";
import type { NodeId } from "./instance_entry.ts";

/** The reasons for rejecting a record or message from another node. */
export const REFUSALS = [
  /** The record or message has invalid bytes, lengths or names. */
  "malformed",
  /** Not signed by the owner that it names, or that owner is not known. */
  "forged",
  /** The record's version is further in the future than clock skew explains. */
  "future",
  /** The node that wrote the record has reached its record limit, and this is its oldest record. */
  "owner_full",
  /** The catalog is full, and the record's owner has the most records. */
  "full",
  /** The catalog already has records of the maximum number of nodes. */
  "owners_full",
  /**
   * The record wrongly describes one of this node's instances, and the rate limit on publishing corrections was
   * reached.
   */
  "corrected_enough",
] as const;
/** A reason for rejecting a record or message. */
export type Refusal = (typeof REFUSALS)[number];

/** A one-time warning for the operator about a node's catalog records. */
export interface CatalogReport {
  readonly node: NodeId;
  readonly reason: "owner_full" | "equivocation" | "full" | "owners_full";
  /** A sentence for the log. */
  readonly message: string;
}

/** A catalog's size, with hidden entries, and its refusals since it was created. */
export interface CatalogStats {
  readonly owners: number;
  readonly entries: number;
  readonly tombstones: number;
  readonly refused: Readonly<Record<Refusal, number>>;
}

/** The maximum number of unread reports. Further reports are dropped. */
export const REPORTS_MAX = 64;
/** The maximum number of past reports remembered to suppress duplicates. At this limit the set is cleared. */
export const REPORTED_MAX = 1_024;
assert(REPORTED_MAX > REPORTS_MAX, "what was reported is known longer than until it is read");

/** Counts refused records, and queues one-time warnings about their owners. */
export class CatalogCounters {
  readonly refused = Object.fromEntries(REFUSALS.map((reason) => [reason, 0])) as Record<Refusal, number>;
  readonly #reported = new Set<string>();
  readonly #reports: CatalogReport[] = [];

  /**
   * Queues a warning, once per owner and reason. A warning about the whole catalog is queued once, whichever owner
   * caused it.
   */
  report(node: NodeId, reason: CatalogReport["reason"], message: string): void {
    const isOfAll = reason === "full" || reason === "owners_full";
    const subject = isOfAll ? reason : `${reason} ${node}`;
    if (this.#reported.has(subject) || this.#reports.length >= REPORTS_MAX) return;
    if (this.#reported.size >= REPORTED_MAX) this.#reported.clear();
    this.#reported.add(subject);
    this.#reports.push({ node, reason, message });
  }

  takeReports(): CatalogReport[] {
    return this.#reports.splice(0);
  }
}
