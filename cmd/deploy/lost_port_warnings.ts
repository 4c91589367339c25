import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { warn } from "../terminal/warn.ts";
import { askForAdvice } from "./advice_query.ts";

/** Says if a service has lost ports by its last change, or was started again so that it has them. */
export async function warnOfPorts(agent: AgentClient, service: string): Promise<void> {
  const warning = await askForAdvice(`whether ${service} has lost a port`, agent.portNews(service));
  if (warning !== null) warn([`${service}: ${warning}`]);
}
