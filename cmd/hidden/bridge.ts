import { runBridge } from "../../lib/agent/socket_bridge/mod.ts";

/** `cell __bridge CALLER SERVICE [SPECIES]`: carries frames from a Unix socket to other nodes, as the agent starts it. */
export async function main(args: string[]): Promise<void> {
  await runBridge(args);
}
