/** `cell __bridge CALLER SERVICE [SPECIES]`: forwards frames from a Unix socket to other nodes. The agent starts it. */
export { runBridge as main } from "../../lib/agent/socket_bridge/mod.ts";
