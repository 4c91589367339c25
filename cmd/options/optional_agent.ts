import { CellError } from "../../lib/base/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";

/** Asks this home's agent a question that a command can do without. Returns undefined if that fails with a CellError. */
export async function tryAgent<T>(timeoutMs: number, ask: (agent: AgentClient) => Promise<T>): Promise<T | undefined> {
  try {
    await using agent = await connectToAgent({ timeoutMs });
    return await ask(agent);
  } catch (error) {
    if (error instanceof CellError) return undefined;
    throw error;
  }
}
