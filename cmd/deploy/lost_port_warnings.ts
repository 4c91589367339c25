import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { warn } from "../terminal/warn.ts";

/** Warns if a service lost ports in its last change, or was restarted to regain them. */
export async function warnOfPorts(agent: AgentClient, service: string): Promise<void> {
  const warning = await askForAdvice(`whether ${service} has lost a port`, agent.portNews(service));
  if (warning !== null) warn([`${service}: ${warning}`]);
}
