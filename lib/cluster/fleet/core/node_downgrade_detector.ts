import { SECOND } from "../../../base/mod.ts";
import type { FleetMember } from "./fleet_membership.ts";
import type { RecordTable } from "./record_table.ts";

/** A starting agent writes its spec at once, and exchanges it with the first members that it meets. */
export const SPEC_WAIT_MS = 20 * SECOND;

/** Finds the live nodes whose spec is from an earlier run: their binary was replaced by one without kept services. */
export class DowngradeDetector {
  nodes: ReadonlySet<string> = new Set();
  /** When time alone changes the result of `follow`. */
  nextAtMs = Infinity;
  /** Since when each node's new spec is waited for. */
  #awaited = new Map<string, number>();

  /** Returns whether `nodes` has changed. */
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
