import { runBridge } from "../../lib/agent/socket_bridge/mod.ts";

/** `cell __bridge CALLER SERVICE [SPECIES]`: forwards frames from a Unix socket to other nodes. The agent starts it. */
export async function main(args: string[]): Promise<void> {
  await runBridge(args);
}
