import { connectNucleus, type NucleusClient } from "../../lib/agent_client/mod.ts";
import { withoutEvents } from "../../lib/service/mod.ts";

/** Runs `ask` with this node's agent. Throws like `connectNucleus`, and FAILED_PRECONDITION for an agent without events. */
export async function askEvents<T>(attempted: string, ask: (nucleus: NucleusClient) => Promise<T>): Promise<T> {
  await using nucleus = await connectNucleus();
  try {
    return await ask(nucleus);
  } catch (error) {
    throw withoutEvents(attempted, error) ?? error;
  }
}
