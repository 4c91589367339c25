import { type AgentClient, findKept } from "../../service/agent_client/mod.ts";

/** Returns the hash of the package of a service's newest release, in the cluster or else on the agent's node. */
export async function deployedPackage(agent: AgentClient, service: string): Promise<string | undefined> {
  const release = (await findKept(agent, service))?.releases[0] ??
    (await agent.status()).services.find(({ name }) => name === service)?.releases.at(-1);
  return release?.package;
}
