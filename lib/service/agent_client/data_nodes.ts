import { CellError, mapConcurrent, nameList, NOT_REACHABLE, type Reach, SECOND, toCellError } from "../../base/mod.ts";
import type { KeptService, NodeDataStatus } from "../agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "./connect_to_agent.ts";
import { requireKept } from "./fleet_queries.ts";
import { NODES_AT_ONCE_MAX } from "./ask_nodes.ts";

const ANSWER_MS_MAX = 10 * SECOND;

/** The nodes' reports on a service's data. */
export interface DataSurvey {
  readonly kept: KeptService;
  /** The reports, with the most up-to-date copy first. */
  readonly nodes: readonly (NodeDataStatus & { readonly nodeId: string })[];
  /** The nodes that have not answered. `isFailed` says that gossip does not hear the node either. */
  readonly silent: readonly { readonly node: string; readonly reason: string; readonly isFailed: boolean }[];
  readonly reach: Reach;
}

/** Asks all nodes for the status of a service's data. Throws NOT_FOUND for an unknown service. */
export async function surveyData(service: string): Promise<DataSurvey> {
  await using own = await connectToAgent();
  const kept = await requireKept(own, service);
  const members = (await own.members()).filter(({ state }) => state !== "left");
  const nodes: DataSurvey["nodes"][number][] = [];
  const silent: DataSurvey["silent"][number][] = [];
  await mapConcurrent(members, NODES_AT_ONCE_MAX, async ({ id, name, state, isSelf }) => {
    if (state === "failed") return void silent.push({ node: name, reason: `it is ${NOT_REACHABLE}`, isFailed: true });
    try {
      await using other = isSelf ? undefined : await connectToAgent({ node: id, timeoutMs: ANSWER_MS_MAX });
      nodes.push({ ...await (other ?? own).dataStatus(service), nodeId: id });
    } catch (error) {
      const { code, message } = toCellError(error);
      if (code !== "NOT_FOUND") silent.push({ node: name, reason: message, isFailed: false });
      else if (isSelf) throw error;
    }
  });
  return {
    kept,
    reach: { reached: members.length - silent.length, all: members.length },
    nodes: nodes.sort(furthestFirst),
    silent: silent.sort((one, other) => one.node.localeCompare(other.node)),
  };
}

/**
 * Connects to the agent of the node that owns a service's data. For a stopped service, a node holds ownership until the
 * connection is closed. Throws FAILED_PRECONDITION if no node can own the data, or if several have files of their own.
 */
export async function connectToOwner(service: string): Promise<AgentClient> {
  const { kept, nodes, silent } = await surveyData(service);
  const owner = kept.isStopped ? undefined : nodes.find(({ role }) => role === "owner");
  const chosen = (nodes.some(({ isUncopied }) => isUncopied) ? nodeWithFiles(kept) : undefined) ?? owner ??
    placedOwner(kept);
  if (chosen === undefined) throw new CellError("FAILED_PRECONDITION", noOwnerText(kept, silent));
  const agent = await connectToAgent({ node: chosen.nodeId });
  try {
    if ((await agent.holdData(service).next()).value) return agent;
    throw new CellError("FAILED_PRECONDITION", noOwnerText(await requireKept(agent, service), silent));
  } catch (error) {
    await agent.close();
    throw error;
  }
}

/** Returns the node that is to own a service's data, also while the service is stopped. */
export function placedOwner({ holders }: KeptService): KeptService["holders"][number] | undefined {
  const placed = holders.filter(({ wanted, state }) => wanted > 0 && state !== "missing");
  return placed.find(({ state }) => state !== "failed") ?? placed[0];
}

/** Returns a message that explains why no owner was found. One of the `silent` nodes may be the owner. */
export function noOwnerText({ name, problems }: KeptService, silent: DataSurvey["silent"]): string {
  const why = problems.length > 0 ? `: ${problems.join("; ")}` : ". See cell health --all";
  if (silent.length === 0) return `no node owns the data of ${name} now${why}`;
  const nodes = nameList(silent.map(({ node }) => node));
  return `no owner of the data of ${name} is reachable from here (no answer from ${nodes}, where it may still run)${why}`;
}

/** Returns the node with the files of a service without `[cell.data]`, if it has any. */
function nodeWithFiles({ name, holders }: KeptService): KeptService["holders"][number] | undefined {
  const withFiles = holders.filter(({ hasData, wanted }) => hasData && wanted > 0);
  if (withFiles.length <= 1) return withFiles[0];
  throw new CellError(
    "FAILED_PRECONDITION",
    `${name} has separate files on ${
      nameList(withFiles.map(({ node }) => node))
    }. To read those of one node from the ` +
      `backup: cell data pull PLACE/data/${name}/nodes/NODE FOLDER, or PLACE/data/${name} for its first node`,
  );
}

function furthestFirst(one: NodeDataStatus, other: NodeDataStatus): number {
  const rankOf = ({ position, role }: NodeDataStatus): number => position?.epoch ?? (role === "files" ? -1 : -2);
  return rankOf(other) - rankOf(one) || (other.position?.counter ?? 0) - (one.position?.counter ?? 0) ||
    one.node.localeCompare(other.node);
}
