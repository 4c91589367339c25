import { SECOND } from "../../base/mod.ts";
import type { FleetMember } from "./fleet_membership.ts";
import type { RecordTable } from "./record_table.ts";

/**
 * How long a restarted node may take to publish a new `NodeSpec` before it counts as downgraded to an older Cell. An
 * agent writes its spec at startup and sends it to the first members that it meets.
 */
export const SPEC_WAIT_MS = 20 * SECOND;

/**
 * Detects live nodes that were downgraded to a version of Cell without kept services. Such a node publishes no new
 * `NodeSpec` after it restarts.
 */
export class DowngradeDetector {
  nodes: ReadonlySet<string> = new Set();
  /** The next time at which `follow` can change its result without new input. */
  nextAtMs = Infinity;
  /** When the wait for each node's new spec began. */
  #awaited = new Map<string, number>();

  /** Updates `nodes` from the current members and records. Returns whether it changed. */
  follow(members: readonly FleetMember[], table: RecordTable, nowMs: number): boolean {
    const outdated = members.filter(({ id, isLive, startedAtMs }) =>
      isLive && (table.get("node", "", id)?.clock ?? Infinity) < startedAtMs
    );
    this.#awaited = new Map(outdated.map(({ id }) => [id, this.#awaited.get(id) ?? nowMs]));
    const nodes = new Set<string>();
    this.nextAtMs = Infinity;
    for (const [id, sinceMs] of this.#awaited) {
      if (nowMs >= sinceMs + SPEC_WAIT_MS) nodes.add(id);
      else this.nextAtMs = Math.min(this.nextAtMs, sinceMs + SPEC_WAIT_MS);
    }
    const hasChanged = nodes.symmetricDifference(this.nodes).size > 0;
    this.nodes = nodes;
    return hasChanged;
  }
}
