import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { askForAdvice } from "../terminal/advice_query.ts";

/**
 * The advice on avoiding downtime. It takes two releases, because the release that runs now does not share its port and
 * still has to stop first.
 */
const ADVICE =
  'To share a port, deploy with reusePort: true (Bun.serve), then the next release with swap = "beside" in cell.toml';

/** Returns a note on the downtime to append to a success message, or "" if there was no downtime. */
export async function downtimeNote(agent: AgentClient, service: string, downtimeMs: number | null): Promise<string> {
  if (downtimeMs === null) return "";
  if (service === "gateway" && await askForAdvice("whether the gateway is public", agent.publicNode())) {
    return `. Its own listeners, such as the dashboard's, were closed for ${downtimeMs} ms`;
  }
  const isForPort = await askForAdvice("why the old instance had to end", agent.endsForPort(service));
  const advice = isForPort ? `. ${ADVICE}` : "";
  return `. Nothing answered for ${downtimeMs} ms: the old instance had to end first${advice}`;
}
