import { Deadline, SECOND, toCellError } from "../../lib/base/mod.ts";
import type { KeptService } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { warn } from "../terminal/warn.ts";

/** The timeout for listing them when a command checks their data. A newly started agent needs seconds to answer. */
const CHECK_MS_MAX = 10 * SECOND;

/**
 * Returns the cluster's services for a command that checks their data. If the agent does not list them in time, it
 * warns and returns none, so that the command still works on a broken node.
 */
export async function keptOrWarn(
  agent: AgentClient,
  timeoutMs: number = CHECK_MS_MAX,
  onWarning: (line: string) => void = (line) => warn([line]),
): Promise<KeptService[]> {
  try {
    const fleet = await new Deadline(timeoutMs).within(agent.fleet(), "listing them");
    return fleet.services;
  } catch (error) {
    onWarning(`the data of the cluster's services was not checked: ${toCellError(error).message}`);
    return [];
  }
}
