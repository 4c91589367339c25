/**
 * A service without placement is pinned to the nodes on which it was deployed. Each node is one of the service's
 * placement conditions, so that everything which follows conditions follows the pins too: replicas, secrets and images.
 */

/** The built-in label with a node's id. */
export const ID_LABEL = "_id";

/** The label of a node whose upgrade may still be rolled back. */
export const UPGRADING_LABEL = "_upgrading";

/** The maximum number of nodes of a pinned service. Their conditions have to fit into the service's record. */
export const PINNED_NODES_MAX = 10;

const PREFIX = "_on/";
const STOPPED = "-stopped";

/** One node of a pinned service. */
export interface PinnedNode {
  /** The node's id. */
  readonly node: string;
  /** Its instances. They count while those of all nodes add up to the service's number. */
  readonly replicas: number;
  /** Whether `cell stop --on` has stopped the service on this node alone. */
  readonly isStopped: boolean;
}

/** Whether a condition names a node of a pinned service. */
export function isPin(condition: string): boolean {
  return condition.startsWith(PREFIX);
}

/** Returns the nodes that the conditions pin a service to; none if the cluster places the service. */
export function pinnedNodesIn(conditions: readonly string[]): PinnedNode[] {
  return conditions.filter(isPin).map((condition) => {
    const [node = "", value = ""] = condition.slice(PREFIX.length).split("=");
    return { node, replicas: Math.max(Number.parseInt(value) || 0, 0), isStopped: value.endsWith(STOPPED) };
  });
}

/** Returns the conditions with `nodes` in place of their pins. */
export function withPinnedNodes(conditions: readonly string[], nodes: readonly PinnedNode[]): string[] {
  return [
    ...nodes.map(({ node, replicas, isStopped }) => `${PREFIX}${node}=${replicas}${isStopped ? STOPPED : ""}`),
    ...conditions.filter((condition) => !isPin(condition)),
  ];
}
