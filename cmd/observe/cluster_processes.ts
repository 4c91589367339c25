import type { CatalogInstance, InstanceStatus } from "../../lib/service/agent_api/mod.ts";
import {
  type AgentClient,
  answeringMembers,
  askNodes,
  connectToAgent,
  keptAtOnce,
  type NodeAnswer,
} from "../../lib/service/agent_client/mod.ts";
import { compareInstances, NUCLEUS } from "../../lib/host/home/mod.ts";
import {
  mergeProcesses,
  type ServiceProcess,
  shownNodeStatus,
  type ShownStatus,
  takeSnapshot,
} from "../../lib/service/inspect/mod.ts";
import { withSandboxes } from "./sandbox_columns.ts";

/** A process and the node that it runs on. */
export interface PlacedProcess extends ServiceProcess {
  /** The node's name. */
  node: string;
  nodeId: string;
}

/** The processes and services of all nodes that answered. */
export interface ClusterProcesses {
  /** The processes, sorted by node, service and instance number. */
  processes: PlacedProcess[];
  answers: NodeAnswer<unknown>[];
  /** The deployed services of each node, including those without instances. */
  services: (ShownStatus & { node: string })[];
  /** The names of the failed nodes, whose processes are unknown. */
  failed: string[];
}

/**
 * Lists the processes of every reachable node. With `near`, they are sorted by distance from that node. `isWide` adds
 * their sandboxes. Throws UNAVAILABLE without a local agent, and NOT_FOUND for an unknown node.
 */
export async function clusterProcesses(near?: string, isWide = false): Promise<ClusterProcesses> {
  await using agent = await connectToAgent();
  const [members, catalog] = await Promise.all([agent.members(), agent.discover()]);
  const sorted = near === undefined ? undefined : await sorterNear(agent, near);
  const answers = await askNodes(answeringMembers(members), async (remote, { isSelf, id }) => {
    const [{ services }, processes] = await Promise.all([
      remote.status().then((status) => shownNodeStatus(status, () => keptAtOnce(agent))),
      isSelf
        ? takeSnapshot().then((snapshot) => snapshot.processes)
        : remote.instances().then((all) => remoteProcesses(all, catalog.filter(({ nodeId }) => nodeId === id))),
    ]);
    return { processes: withSandboxes(processes, isWide ? await remote.sandboxes() : undefined), services };
  });
  const answered = answers.flatMap(({ member, value }) => (value === undefined ? [] : [{ member, ...value }]));
  const placed = answered.flatMap(({ member: { name, id }, processes }) =>
    processes.map((process) => ({ node: name, nodeId: id, ...process }))
  );
  return {
    processes: sorted?.(placed) ?? placed,
    services: answered.flatMap(({ member, services }) =>
      services.map((service) => ({ node: member.name, ...service }))
    ),
    answers,
    failed: members.filter(({ state }) => state === "failed").map(({ name }) => name),
  };
}

async function sorterNear(
  agent: AgentClient,
  node: string,
): Promise<(processes: PlacedProcess[]) => PlacedProcess[]> {
  const coordinates = await (await import("../../lib/cluster/vivaldi_role/mod.ts")).CoordinateSnapshot.of(agent);
  const member = coordinates.source(node);
  return (processes) => coordinates.nearest(processes, member).map(({ instance }) => instance);
}

/** Returns the processes of another node: its deployed instances and, from the catalog, those started by `cell run`. */
export async function nodeProcesses(node: string, isWide = false): Promise<ServiceProcess[]> {
  await using agent = await connectToAgent({ node });
  const [statuses, { nodeId }, catalog] = await Promise.all([
    agent.instances(),
    agent.cluster(),
    agent.discover(),
  ]);
  const processes = remoteProcesses(statuses, catalog.filter((instance) => instance.nodeId === nodeId));
  return withSandboxes(processes, isWide ? await agent.sandboxes() : undefined);
}

/** Builds the process list of another machine, without reading local kernel statistics for its pids. */
export function remoteProcesses(
  statuses: readonly InstanceStatus[],
  catalog: readonly CatalogInstance[],
): ServiceProcess[] {
  const deployed = mergeProcesses([], statuses, () => ({ memoryBytes: undefined, cpuMs: undefined }));
  // The agent has fresher data on deployed instances than the catalog. Only the catalog lists the other instances.
  const others = catalog.filter(({ release, service }) => release === null && service !== NUCLEUS);
  return [...deployed, ...others.map(processOf)].sort(compareInstances);
}

/** Converts a catalog entry to a process, without any further query. */
function processOf({ service, instance, species, release, health, isSilent }: CatalogInstance): ServiceProcess {
  const unknown = { number: 0, release: 0, pid: null, reason: null, restarts: 0, uptimeMs: null, load: null };
  const [described] = mergeProcesses([], [{ service, instance, species, state: health, ...unknown }]);
  return { ...described!, number: null, release, species, state: isSilent ? "silent" : health };
}
