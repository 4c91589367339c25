import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { warn } from "../terminal/warn.ts";

/** Says if a service has lost ports by its last change, or was started again so that it has them. */
export async function warnOfPorts(agent: AgentClient, service: string): Promise<void> {
  // An agent of an earlier version has no such method. And a release that went well does not fail for want of this warning.
  const warning = await agent.portNews(service).catch(() => null);
  if (warning !== null) warn([`${service}: ${warning}`]);
}
