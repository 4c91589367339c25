import { MS, SECOND } from "../../../base/mod.ts";
import type { RecordTable } from "./record_table.ts";
import type { Signed } from "./record_types.ts";
import { MANY_NODES, nodeCountOf } from "./service_node_count.ts";

/** The time for which statuses are collected, for each node that has the service. */
const BATCH_PER_NODE_MS = 10 * MS;
const BATCH_MS_MAX = 1 * SECOND;

/**
 * A plan reads the statuses of all nodes, and a roll-out changes each of them. One plan for each status would take
 * quadratic time, so the statuses of a service on many nodes are planned in batches.
 */
export class StatusBatches {
  /** When the waiting services are due. */
  nextAtMs: number = Infinity;
  readonly #services = new Set<string>();

  /** Whether the plan waits for more records. A failure, a lease and a copy of data never wait. */
  defer({ body, subject }: Signed, table: RecordTable, nowMs: number): boolean {
    if (body.kind !== "holding" || body.attempt?.state === "failed" || body.hasLease || body.copy) return false;
    const nodes = nodeCountOf(subject, table);
    if (nodes < MANY_NODES) return false;
    this.#services.add(subject);
    this.nextAtMs = Math.min(this.nextAtMs, nowMs + Math.min(nodes * BATCH_PER_NODE_MS, BATCH_MS_MAX));
    return true;
  }

  /** Removes and returns the services that are due. */
  take(nowMs: number): string[] {
    if (nowMs < this.nextAtMs) return [];
    const services = [...this.#services];
    this.#services.clear();
    this.nextAtMs = Infinity;
    return services;
  }
}
