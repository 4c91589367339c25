import { nameList, SECOND } from "../../base/mod.ts";
import { type AgentClient, answeringMembers, askNodes } from "../../service/agent_client/mod.ts";

const ANSWER_MS_MAX = 3 * SECOND;

/**
 * Returns, for each service that has files in `data/`, the sorted names of the nodes with them. The nodes are asked,
 * because the user may just have moved a folder. The cluster's records count for those that do not answer.
 */
export async function findFiles(agent: AgentClient, services: readonly string[]): Promise<Map<string, string[]>> {
  if (services.length === 0) return new Map();
  const ask = (node: AgentClient) => Promise.all(services.map((service) => node.whereabouts(service)));
  const others = answeringMembers(await agent.members()).filter(({ isSelf }) => !isSelf);
  const [{ node }, here, asked] = await Promise.all([agent.status(), ask(agent), askNodes(others, ask, ANSWER_MS_MAX)]);
  const answers = new Map(asked.map(({ member, value }) => [member.name, value])).set(node, here);
  const found = await Promise.all(services.map(async (service, index) => {
    const holders = (await agent.kept(service))?.holders.filter(({ hasData }) => hasData) ?? [];
    const recorded = [...here[index]!.filesOn, ...holders.map((holder) => holder.node)];
    const nodes = [...new Set([...answers.keys(), ...recorded])]
      .filter((name) => answers.get(name)?.[index]?.hasFilesHere ?? recorded.includes(name));
    return [service, nodes.sort()] as const;
  }));
  return new Map(found.filter(([, nodes]) => nodes.length > 0));
}

/** Names a service's data folder and its nodes. */
export function folderText(service: string, nodes: readonly string[]): string {
  return `data/${service} on ${nameList(nodes)}`;
}

/** Says how to give the files of the service `from` to `to`, before the first deploy of `to`. */
export function moveAdvice(from: string, to: string, isDeployed: boolean): string {
  return `${isDeployed ? `cell stop ${from}, then ` : ""}in Cell's home there: mv data/${from} data/${to}`;
}
