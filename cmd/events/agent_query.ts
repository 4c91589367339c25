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

/**
 * Throws FAILED_PRECONDITION if the agent is too old for events. It would start a handler without announcing it to
 * publishers.
 */
export async function assertKnowsEvents(target: AgentClient, service: string): Promise<void> {
  try {
    // This call only tests whether the agent has the method. No event has an empty name, so the answer is empty.
    await target.eventParties("");
  } catch (error) {
    throw withoutEvents(`deploying ${service}`, error) ?? error;
  }
}
