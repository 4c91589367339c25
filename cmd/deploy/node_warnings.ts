import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { askNodes } from "../observe/ask_nodes.ts";
import { nameList } from "../terminal/name_list.ts";
import { warn } from "../terminal/warn.ts";

/** After a deploy to several nodes: says once what each of them warns of, such as a limit that it cannot keep or a lost port. */
export async function warnOfNodes(
  agent: AgentClient,
  service: string,
  nodes: readonly { nodeId: string }[],
): Promise<void> {
  const members = (await agent.members()).filter(({ id }) => nodes.some(({ nodeId }) => nodeId === id));
  // A release that went well does not fail for want of a warning, so nodes that do not answer are left out.
  const answers = await askNodes(members, async (other) => {
    const [sandbox, ports] = await Promise.all([other.sandboxWarnings(service), other.portNews(service)]);
    return ports === null ? sandbox : [...sandbox, ports];
  });
  const all = answers.flatMap(({ member, value = [] }) => value.map((line) => ({ line, node: member.name })));
  for (const [line, same] of Map.groupBy(all, (one) => one.line)) {
    warn([`${service} on ${nameList(same.map(({ node }) => node))}: ${line}`]);
  }
}
