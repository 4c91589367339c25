import { REGISTRY_LOGIN_SECRET } from "../../package/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";

/**
 * Runs `work` with the agent that talks to the registry. That is `agent`, unless only other nodes can read the login:
 * secrets are sealed for the nodes that may run their service.
 */
export async function onFirstNode<T>(
  agent: AgentClient,
  service: string,
  work: (first: AgentClient) => Promise<T>,
): Promise<T> {
  const login = (await agent.secrets(service)).find(({ name }) => name === REGISTRY_LOGIN_SECRET);
  const readers = (await agent.members()).filter(({ name, state }) =>
    state === "alive" && login?.readers.includes(name)
  );
  if (readers.length === 0 || readers.some(({ isSelf }) => isSelf)) return await work(agent);
  await using reader = await connectToAgent({ node: readers[0]!.id });
  return await work(reader);
}
