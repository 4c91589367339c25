import type { AgentClient } from "../../lib/service/agent_client/mod.ts";

/** How long nothing of a service answered because a release or a restart replaced its instances; null when something always did, or nobody can say. */
export async function downtimeOf(agent: AgentClient, service: string): Promise<number | null> {
  // An agent of an earlier version has no such method. And a release that went well does not fail for want of this figure.
  const downtimeMs = await agent.gap(service).catch(() => null);
  return downtimeMs === null ? null : Math.round(downtimeMs);
}

/** For the first release that shares its port, the old one still has to end: it does not share. */
const ADVICE =
  'To share a port, deploy with reusePort: true (Bun.serve), then the next release with swap = "beside" in cell.toml';

/** The same for people, behind what was done; empty when there was no gap. */
export async function downtimeNote(agent: AgentClient, service: string, downtimeMs: number | null): Promise<string> {
  if (downtimeMs === null) return "";
  if (service === "gateway" && await agent.publicNode().catch(() => null)) {
    return `. Its own listeners, such as the dashboard's, were closed for ${downtimeMs} ms`;
  }
  const isForPort = await agent.endsForPort(service).catch(() => false);
  const advice = isForPort ? `. ${ADVICE}` : "";
  return `. Nothing answered for ${downtimeMs} ms: the old instance had to end first${advice}`;
}
