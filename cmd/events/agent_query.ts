import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { withoutEvents } from "../../lib/service/mod.ts";

/**
 * Runs `ask` with this node's agent. Throws like `connectToAgent`, and FAILED_PRECONDITION if the agent is too old for
 * events.
 */
export async function askEvents<T>(attempted: string, ask: (agent: AgentClient) => Promise<T>): Promise<T> {
  await using agent = await connectToAgent();
  try {
    return await ask(agent);
  } catch (error) {
    throw withoutEvents(attempted, error) ?? error;
  }
}
