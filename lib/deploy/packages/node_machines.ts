import { SECOND, unmetCondition, withBuiltInLabels } from "../../base/mod.ts";
import { type BuildTarget, type Interpreters, machineTarget } from "../../project/build/mod.ts";
import { type AgentClient, answeringMembers, askNodes } from "../../service/agent_client/mod.ts";
import type { Target } from "../model/mod.ts";

/** A busy board may need seconds to start an interpreter. */
const MACHINE_MS_MAX = 15 * SECOND;

/** The nodes that may run a service, now or after a failover. */
export interface NodeChoice {
  readonly service: string;
  readonly target: Target;
  /** The user's conditions; undefined if the service keeps its own. */
  readonly where: readonly string[] | undefined;
}

/** The machine of one node. */
export interface NodeMachine extends BuildTarget {
  /** Of an absent node, the cluster knows only the processor. */
  readonly source: "node" | "absent-node";
}

/** Asks the nodes for their machines. A node of which not even the processor is known is left out. */
export async function nodeMachines(
  agent: AgentClient,
  { service, target, where }: NodeChoice,
  programs: Interpreters,
): Promise<NodeMachine[]> {
  const ask = async (node: AgentClient, name: string): Promise<NodeMachine[]> => [
    { ...machineTarget(name, await node.machine(Object.values(programs)), programs), source: "node" },
  ];
  if (target.kind === "node") return await ask(agent, (await agent.status()).node);
  const known = (await agent.fleet()).nodes;
  const conditions = where ?? (await agent.kept(service))?.where ?? [];
  const members = (await agent.members()).filter(({ id, name, region, zone }) => {
    const { labels = {}, capacity, canKeep } = known.find((one) => one.id === id) ?? {};
    if (target.pinned !== undefined) return target.pinned.nodes.includes(id);
    const unmet = unmetCondition(conditions, withBuiltInLabels(labels, { node: name, region, zone }));
    return unmet === undefined && !(canKeep && capacity === 0);
  });
  const answers = await askNodes(answeringMembers(members), (node, { name }) => ask(node, name), MACHINE_MS_MAX);
  return members.flatMap(({ id, name }): NodeMachine[] => {
    const answer = answers.find(({ member }) => member.id === id)?.value;
    const arch = known.find((one) => one.id === id)?.labels["arch"];
    if (answer !== undefined || (arch !== "x64" && arch !== "arm64")) return answer ?? [];
    return [{ nodes: [name], platform: `linux-${arch}-glibc`, source: "absent-node" }];
  });
}
