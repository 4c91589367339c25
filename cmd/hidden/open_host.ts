/** `cell __host PORT`: this machine's port in the open network. The agent starts it. */
export { runHost as main } from "../../lib/open/mod.ts";
