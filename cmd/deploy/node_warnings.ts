import { nameList } from "../../lib/base/mod.ts";
import { type AgentClient, askNodes } from "../../lib/service/agent_client/mod.ts";
import { warn } from "../terminal/warn.ts";

/**
 * After a deploy to several nodes, prints each distinct warning of the nodes once, such as an unenforced limit or a
 * lost port.
 */
export async function warnOfNodes(
  agent: AgentClient,
  service: string,
  nodes: readonly { nodeId: string }[],
): Promise<void> {
  const members = (await agent.members()).filter(({ id }) => nodes.some(({ nodeId }) => nodeId === id));
  // Nodes that do not answer are skipped, so that fetching warnings cannot fail a successful release.
  const answers = await askNodes(members, async (other) => {
    const [sandbox, ports] = await Promise.all([other.sandboxWarnings(service), other.portNews(service)]);
    return ports === null ? sandbox : [...sandbox, ports];
  });
  const all = answers.flatMap(({ member, value = [] }) => value.map((line) => ({ line, node: member.name })));
  for (const [line, same] of Map.groupBy(all, (one) => one.line)) {
    warn([`${service} on ${nameList(same.map(({ node }) => node))}: ${line}`]);
  }
}
