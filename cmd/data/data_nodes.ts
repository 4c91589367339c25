import { CellError, mapConcurrent, SECOND, toCellError } from "../../lib/base/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, unlessTooOld } from "../../lib/service/agent_client/mod.ts";
import { requireKept } from "../deploy/kept/fleet_queries.ts";

const ANSWER_MS_MAX = 10 * SECOND;
const NODES_AT_ONCE = 16;

/** The nodes' reports on a service's data. */
export interface DataSurvey {
  /** The furthest copy comes first. */
  readonly nodes: readonly (NodeDataStatus & { readonly nodeId: string })[];
  /** The nodes that are off or have not answered. */
  readonly silent: readonly { readonly node: string; readonly reason: string; readonly isOff: boolean }[];
}

/** Asks all nodes. Throws NOT_FOUND for a service without `[cell.data]`. */
export async function surveyData(service: string): Promise<DataSurvey> {
  await using own = await connectToAgent();
  await requireKept(own, service);
  const members = (await own.members()).filter(({ state }) => state !== "left");
  const nodes: DataSurvey["nodes"][number][] = [];
  const silent: DataSurvey["silent"][number][] = [];
  await mapConcurrent(members, NODES_AT_ONCE, async ({ id, name, state, isSelf }) => {
    if (state === "failed") return void silent.push({ node: name, reason: "it is off", isOff: true });
    try {
      await using other = isSelf ? undefined : await connectToAgent({ node: id, timeoutMs: ANSWER_MS_MAX });
      const status = await unlessTooOld((other ?? own).dataStatus(service));
      if (status !== undefined) nodes.push({ ...status, nodeId: id });
    } catch (error) {
      const { code, message } = toCellError(error);
      if (code !== "NOT_FOUND") silent.push({ node: name, reason: message, isOff: false });
      else if (isSelf) throw error;
    }
  });
  return { nodes: nodes.sort(furthestFirst), silent: silent.sort((one, other) => one.node.localeCompare(other.node)) };
}

/** The agent of the node that owns a service's data. Throws FAILED_PRECONDITION if none does. */
export async function connectToOwner(service: string): Promise<AgentClient> {
  const owner = (await surveyData(service)).nodes.find(({ role }) => role === "owner");
  if (owner !== undefined) return await connectToAgent({ node: owner.nodeId });
  throw new CellError("FAILED_PRECONDITION", noOwnerText(service));
}

/** Advice for data without an owner. */
export function noOwnerText(service: string): string {
  return `no node owns the data of ${service} now. If it is stopped: cell restart ${service}. Otherwise cell status --all says why`;
}

function furthestFirst(one: NodeDataStatus, other: NodeDataStatus): number {
  const rankOf = ({ position, role }: NodeDataStatus): number => position?.epoch ?? (role === "files" ? -1 : -2);
  return rankOf(other) - rankOf(one) || (other.position?.counter ?? 0) - (one.position?.counter ?? 0) ||
    one.node.localeCompare(other.node);
}
