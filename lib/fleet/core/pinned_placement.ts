/** Places a service that has no placement: on the nodes where it was deployed, whatever happens to them. */
import { notStartedError, PINNED_NODES_MAX, type PinnedNode, sum, withPinnedNodes } from "../../base/mod.ts";
import type { Sizing } from "./record_types.ts";
import type { DesiredState, Placement, PlanContext } from "./service_plan.ts";

/** Whether a service stays on the nodes where it was deployed. */
export function isPinned({ pinned }: Pick<Sizing, "pinned">): boolean {
  return pinned.length > 0;
}

/** Whether a service is pinned to node `id`. */
export function isPinnedTo({ pinned }: Pick<Sizing, "pinned">, id: string): boolean {
  return pinned.some(({ node }) => node === id);
}

/** Whether a service is stopped on node `id`: on all nodes, or on this one alone. */
export function isStoppedOn({ isStopped, pinned }: Sizing, id: string): boolean {
  return isStopped || pinned.some((one) => one.node === id && one.isStopped);
}

/**
 * Returns a service's nodes with their instances, without the nodes that have left the cluster. If the service's number
 * has changed since the nodes got theirs, it is shared evenly.
 */
export function pinnedShares({ pinned, keep }: Sizing, { membership }: Pick<PlanContext, "membership">): PinnedNode[] {
  const count = typeof keep === "number" ? keep : 1;
  const members = pinned.filter(({ node }) => membership.has(node));
  if (sum(pinned.map(({ replicas }) => replicas)) === count) return members;
  return members.map((one, index) => ({ ...one, replicas: Math.ceil((count - index) / members.length) || 0 }));
}

/** Returns the placement of a pinned service. No node stands in for one that fails or is away. */
export function pinnedPlacement({ size, extras }: DesiredState, context: PlanContext): Placement {
  const nodes = pinnedShares(size, context);
  const candidates = nodes.map(({ node }) => context.membership.get(node)!);
  const extraOn = ({ node, isStopped }: PinnedNode): number => (size.isFixed || isStopped ? 0 : extras?.get(node) ?? 0);
  return {
    shares: new Map(nodes.map((one) => [one.node, one.replicas + extraOn(one)])),
    ownShares: new Map(nodes.map(({ node, replicas }) => [node, replicas])),
    wanted: sum(nodes.map((one) => (one.isStopped ? 0 : one.replicas + extraOn(one)))),
    stranded: [],
    live: candidates.filter(({ isLive }) => isLive).map(({ id }) => id),
    candidates,
    pins: [],
    dataNode: undefined,
    copies: undefined,
    nextAtMs: Infinity,
  };
}

/** Returns the settings that pin a service to `nodes`. Throws FAILED_PRECONDITION if they are too many. */
export function pinnedTo(
  { where }: Pick<Sizing, "where">,
  nodes: readonly PinnedNode[],
): Pick<Sizing, "where" | "keep" | "isStopped"> {
  if (nodes.length > PINNED_NODES_MAX) {
    throw notStartedError(
      "FAILED_PRECONDITION",
      `a service without placement has at most ${PINNED_NODES_MAX} nodes. Let the cluster place it: --keep ${nodes.length}`,
    );
  }
  const isStopped = nodes.every((one) => one.isStopped);
  return {
    where: withPinnedNodes(where, nodes.map((one) => ({ ...one, isStopped: one.isStopped && !isStopped }))),
    keep: sum(nodes.map(({ replicas }) => replicas)),
    isStopped,
  };
}

/**
 * Returns the settings that start a service on all its nodes. With `context`, it drops those that have left, whose
 * instances would still count towards a new number.
 */
export function started(
  { where, pinned }: Sizing,
  context?: Pick<PlanContext, "membership">,
): Pick<Sizing, "where" | "isStopped"> {
  const members = pinned.filter(({ node }) => context?.membership.has(node));
  const nodes = members.length > 0 ? members : pinned;
  return { where: withPinnedNodes(where, nodes.map((one) => ({ ...one, isStopped: false }))), isStopped: false };
}

/**
 * Returns the settings after a change on one node, which is added if it is new. Without `change`, the service leaves
 * the node. Throws like `pinnedTo`.
 */
export function changedOn(
  before: Sizing,
  context: Pick<PlanContext, "membership">,
  id: string,
  change: Partial<Omit<PinnedNode, "node">> | undefined,
): Pick<Sizing, "where" | "keep" | "isStopped"> {
  const nodes = pinnedShares(before, context).map((one) => ({ ...one, isStopped: isStoppedOn(before, one.node) }));
  if (!isPinnedTo(before, id)) nodes.push({ node: id, replicas: 1, isStopped: false });
  return pinnedTo(before, nodes.flatMap((one) => one.node !== id ? [one] : change ? [{ ...one, ...change }] : []));
}
