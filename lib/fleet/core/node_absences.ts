/**
 * Tells machines that stay up from those that come and go. Each node counts for itself, so the counts differ, and must
 * never enter a plan. They guide only choices that one node makes for all: an owner's choice of copies and of its
 * successor, a deploy's pin, and the store leader's choice of members. So all nodes still agree on placement.
 */
import { DAY, setBounded } from "../../base/mod.ts";
import { isPublicNode } from "./first_data_node.ts";
import type { FleetMember, MemberNode } from "./fleet_membership.ts";

/** The label of a machine that is built to sleep. */
export const LAPTOP_LABEL = "_laptop";
/** A node comes and goes if it has returned this often within `COUNTED_MS`. A single return is usually a reboot. */
const RETURNS_MIN = 2;
const COUNTED_MS = 7 * DAY;
/**
 * From this health score on, a node blames no other for an absence: not even the helpers of its probes answer. In a short
 * gap of its own network it loses only some of the members.
 */
const CUT_OFF_SCORE = 3;
/** The maximum number of nodes that are remembered. */
const NODES_MAX = 4096;

/** Counts how often the other nodes have been away since this agent started. */
export class NodeAbsences {
  /** Whether each node that this node has seen alive is away now. */
  readonly #isAway = new Map<string, boolean>();
  /** The times of each node's last returns, the latest first. */
  readonly #returnsAtMs = new Map<string, readonly number[]>();

  /** Takes the member list, which includes this node, and gossip's `healthScore` of this node. */
  setMembers(members: readonly Pick<FleetMember, "id" | "isLive">[], nowMs: number, healthScore = 0): void {
    const live = new Set(members.filter(({ isLive }) => isLive).map(({ id }) => id));
    // A node that reaches no other has probably lost its own network.
    if (live.size <= 1) return this.#isAway.clear();
    for (const [id, isAway] of this.#isAway) {
      if (isAway || live.has(id)) continue;
      if (healthScore >= CUT_OFF_SCORE) this.#isAway.delete(id);
      else this.#isAway.set(id, true);
    }
    for (const id of live) {
      if (this.#isAway.get(id)) {
        const returnsAtMs = [nowMs, ...this.#returnsAtMs.get(id) ?? []].slice(0, RETURNS_MIN);
        setBounded(this.#returnsAtMs, id, returnsAtMs, NODES_MAX);
      }
      setBounded(this.#isAway, id, false, NODES_MAX);
    }
  }

  /** Whether a node is likely to stay up. A public node is, although boards lose it whenever their own line is down. */
  staysUp(node: MemberNode, nowMs: number): boolean {
    const returns = this.#returnsAtMs.get(node.id)?.filter((atMs) => nowMs - atMs < COUNTED_MS).length ?? 0;
    return isPublicNode(node) || (node.labels[LAPTOP_LABEL] === undefined && returns < RETURNS_MIN);
  }
}
