import { type InstanceStatus, NO_MAJORITY, OWN_STORE } from "../../service/agent_api/mod.ts";
import { MS } from "../../base/mod.ts";
import { roleWarnings } from "./role_warnings.ts";

const STORE = "consensus";
/** The timeout for asking the store. A gateway waits only one second for the agent's whole answer. */
const ANSWER_MS_MAX = 750 * MS;

/** A line for `cell health` if this node's member of the store has no majority, or clients use another store. A node without a member asks nobody. */
export async function storeProblems(instances: readonly InstanceStatus[]): Promise<string[]> {
  if (!instances.some(({ service, state }) => service === STORE && state === "up")) return [];
  const warnings = await roleWarnings(STORE, ANSWER_MS_MAX) ?? [];
  return warnings.filter((warning) => [NO_MAJORITY, OWN_STORE].some((start) => warning.startsWith(start))).map((
    warning,
  ) => `${STORE}: ${warning}`);
}
