import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { home } from "../../lib/host/home/mod.ts";
import { say } from "../terminal/stderr.ts";
import { escapeControls } from "../terminal/escape_controls.ts";

/** Whether `CELL_LOG=debug` has enabled debug logging. */
const isEnabled = (): boolean => process.env["CELL_LOG"] === "debug";

/** Logs the home in which the command looks for the agent. */
export function traceHome(): void {
  const why = process.env["CELL_HOME"] ? "by CELL_HOME" : "CELL_HOME is not set";
  if (isEnabled()) trace(`looking for the nucleus in ${home()}/run (${why})`);
}

/** Logs the agent's sources of instances: its own node, and the announcements of other nodes. */
export async function traceSearch(agent: AgentClient): Promise<void> {
  if (!isEnabled()) return;
  const [{ node, pid, version, network }, { addresses, nodePort, gossipPort }, members] = await Promise.all([
    agent.status(),
    agent.cluster(),
    agent.members(),
  ]);
  trace(`asked the agent: node ${node}, pid ${pid}, version ${version}`);
  if (nodePort === null) return trace(`the network is ${network.state}: only this node was looked at`);
  trace(`listening at ${addresses.join(", ")}, port ${nodePort}, gossip port ${gossipPort}`);
  for (const { name, address, state, isSelf } of members) {
    trace(
      isSelf ? `${name}: this node's own instances` : `${name} at ${address}: ${state}, by its gossip`,
    );
  }
}

function trace(text: string): void {
  say(`debug: ${escapeControls(text)}`);
}
