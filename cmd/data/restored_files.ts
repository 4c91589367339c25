/** Compares the files that `cell restore` has brought to one node with the most recent copy of the other nodes. */
import { BEHIND_MS_MAX } from "../../lib/data/backup/mod.ts";
import { connectToAgent, type DataSurvey } from "../../lib/service/agent_client/mod.ts";
import { localTime } from "../options/time.ts";

/**
 * - "later": the restored files have writes that the copy lacks.
 * - "earlier": the copy has all writes of the backup.
 * - "unknown": the copy has no time, or the two times are too close for the clocks of two machines.
 */
export type RestoredOrder = "later" | "earlier" | "unknown";

/** The restored files of a node, beside the most recent copy. */
export interface RestoredFiles {
  readonly node: string;
  /** The time of the backup's state. */
  readonly at: Date;
  /** The node with the most recent copy. */
  readonly follower: string;
  readonly receivedAt: Date | undefined;
  readonly order: RestoredOrder;
}

/** Undefined unless the survey's first node is a follower, and another node has restored files. */
export async function findRestoredFiles(service: string, { nodes }: DataSurvey): Promise<RestoredFiles | undefined> {
  const furthest = nodes[0]!;
  if (furthest.role !== "follower") return undefined;
  for (const other of nodes.filter(({ role }) => role === "files")) {
    const at = await lastReceived(service, other);
    if (at === undefined) continue;
    const receivedAt = await lastReceived(service, furthest);
    return { node: other.node, at, follower: furthest.node, receivedAt, order: restoredOrder(at, receivedAt) };
  }
  return undefined;
}

/** `restoredAt` is the time of the backup's state, and `receivedAt` when the copy last received changes. */
export function restoredOrder(restoredAt: Date, receivedAt: Date | undefined): RestoredOrder {
  if (receivedAt === undefined) return "unknown";
  const aheadMs = restoredAt.getTime() - receivedAt.getTime();
  if (aheadMs > BEHIND_MS_MAX) return "later";
  return aheadMs > 0 ? "unknown" : "earlier";
}

/** Gives both times, so that a user can see a wrong clock. */
export function restoredText({ node, at, follower, receivedAt }: RestoredFiles): string {
  const copy = receivedAt === undefined
    ? "cannot tell when it last received changes"
    : `last received changes at ${localTime(receivedAt)}`;
  return `${node} has the backup's files of ${localTime(at)}, and ${follower} ${copy}.`;
}

/** Returns when a node's copy last received changes, if that node knows. */
export async function lastReceived(
  service: string,
  { nodeId }: DataSurvey["nodes"][number],
): Promise<Date | undefined> {
  await using agent = await connectToAgent({ node: nodeId });
  return await agent.copyReceivedAt(service) ?? undefined;
}
