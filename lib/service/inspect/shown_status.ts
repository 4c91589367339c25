import type { KeptService, NodeStatus, ServiceStatus } from "../agent_api/mod.ts";

/**
 * A service's status for people. A node also stops its part of a service that nobody has stopped: it is "waiting"
 * while the service runs nowhere, as for its data, and on "standby" while it runs elsewhere or sleeps.
 */
export type ShownStatus = Omit<ServiceStatus, "state"> & { state: ServiceStatus["state"] | "waiting" | "standby" };

/** A node's status for people. */
export type ShownNodeStatus = Omit<NodeStatus, "services"> & { services: ShownStatus[] };

/** Returns a node's status for people. It calls `listKept` only if a service is stopped, since that can be slow. */
export async function shownNodeStatus(
  status: NodeStatus,
  listKept: () => Promise<readonly KeptService[]>,
): Promise<ShownNodeStatus> {
  const kept = status.services.some(({ state }) => state === "stopped") ? await listKept() : [];
  return { ...status, services: status.services.map((service) => shownStatus(service, kept)) };
}

/** Returns the status of a service on one node, given the cluster's services. */
export function shownStatus(status: ServiceStatus, kept: readonly KeptService[]): ShownStatus {
  const own = status.state === "stopped" ? kept.find(({ name }) => name === status.name) : undefined;
  if (own === undefined || own.isStopped) return status;
  if (own.up > 0 || own.wanted === 0) return { ...status, state: "standby" };
  return { ...status, state: "waiting", reason: own.problems.join("; ") || status.reason };
}
