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

/** A catalog's current size, and its counters since it was created. */
export interface CatalogStats {
  readonly owners: number;
  /** The number of this node's own entries. */
  readonly own: number;
  /** The number of entries of all owners, including hidden entries. */
  readonly entries: number;
  readonly tombstones: number;
  /** The number of entries of live nodes. */
  readonly visible: number;
  /** An upper estimate of the catalog's memory use. */
  readonly bytes: number;
  /** The number of received records that were newer than the stored record. */
  readonly accepted: number;
  /** The number of received records that were not newer than the stored record. */
  readonly stale: number;
  /** The number of this node's records that were republished because other nodes had a different version. */
  readonly corrections: number;
  /** The number of times that an owner signed two different records with the same version. */
  readonly equivocations: number;
  /** The number of tombstones evicted before they expired. */
  readonly tombstonesForgotten: number;
  readonly refused: Readonly<Record<Refusal, number>>;
}

type Counts = Pick<
  CatalogStats,
  "accepted" | "stale" | "corrections" | "equivocations" | "tombstonesForgotten" | "refused"
>;

/** The maximum number of unread reports. Further reports are dropped. */
export const REPORTS_MAX = 64;
/** The maximum number of past reports remembered to suppress duplicates. At this limit the set is cleared. */
export const REPORTED_MAX = 1_024;
assert(REPORTED_MAX > REPORTS_MAX, "what was reported is known longer than until it is read");

/** Counts incoming records, and queues one-time warnings about their owners. */
export class CatalogCounters {
  accepted = 0;
  stale = 0;
  corrections = 0;
  equivocations = 0;
  tombstonesForgotten = 0;
  readonly refused = Object.fromEntries(REFUSALS.map((reason) => [reason, 0])) as Record<Refusal, number>;
  readonly #reported = new Set<string>();
  #reports: CatalogReport[] = [];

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

  get counts(): Counts {
    const { accepted, stale, corrections, equivocations, tombstonesForgotten, refused } = this;
    return { accepted, stale, corrections, equivocations, tombstonesForgotten, refused: { ...refused } };
  }

  takeReports(): CatalogReport[] {
    const reports = this.#reports;
    this.#reports = [];
    return reports;
  }
}
