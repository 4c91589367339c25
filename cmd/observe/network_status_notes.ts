import { pollWithin, SECOND } from "../../lib/base/mod.ts";
import type { NodeStatus } from "../../lib/service/agent_api/mod.ts";
import { runningAgent } from "../../lib/service/agent_client/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";

/** The maximum wait for a new agent to start its network, which usually takes a fraction of this time. */
const DECIDED_MS_MAX = 5 * SECOND;

/**
 * Polls a new agent until its network is no longer starting, and returns its status. On timeout, returns the last
 * status.
 */
export async function withNetwork(status: NodeStatus, node?: string): Promise<NodeStatus> {
  const isDecided = ({ network }: NodeStatus): boolean => network.state !== "starting";
  if (isDecided(status)) return status;
  let last = status;
  return await pollWithin(DECIDED_MS_MAX, async () => last = await runningAgent(node) ?? last, isDecided);
}

/** Returns the messages about a node's network: why it is unexpectedly off, and any warning. */
export function networkNotes({ network: { problem, warning } }: Pick<NodeStatus, "network">): string[] {
  return [problem, warning].flatMap((note) => (note === null ? [] : [note]));
}

/** Prints the messages of `networkNotes` as warnings on stderr. */
export function warnOfNetwork(status: Pick<NodeStatus, "network">): void {
  for (const note of networkNotes(status)) say(`${stderrStyle().yellow("warn:")} ${note}`);
}
