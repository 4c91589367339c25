import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { askForAdvice } from "./advice_query.ts";

/** How long nothing of a service answered because a release or a restart replaced its instances; null when something always did, or nobody can say. */
export async function downtimeOf(agent: AgentClient, service: string): Promise<number | null> {
  const downtimeMs = await askForAdvice(`whether ${service} had a downtime`, agent.gap(service));
  return downtimeMs === null ? null : Math.round(downtimeMs);
}

/** For the first release that shares its port, the old one still has to end: it does not share. */
const ADVICE =
  'To share a port, deploy with reusePort: true (Bun.serve), then the next release with swap = "beside" in cell.toml';

/** The same for people, behind what was done; empty when there was no gap. */
export async function downtimeNote(agent: AgentClient, service: string, downtimeMs: number | null): Promise<string> {
  if (downtimeMs === null) return "";
  if (service === "gateway" && await askForAdvice("whether the gateway is public", agent.publicNode())) {
    return `. Its own listeners, such as the dashboard's, were closed for ${downtimeMs} ms`;
  }
  const isForPort = await askForAdvice("why the old instance had to end", agent.endsForPort(service));
  const advice = isForPort ? `. ${ADVICE}` : "";
  return `. Nothing answered for ${downtimeMs} ms: the old instance had to end first${advice}`;
}
