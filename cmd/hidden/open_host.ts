/** `cell __host`: the port at which strangers call this machine's open services. The agent starts it. */
export { runHost as main } from "../../lib/open/mod.ts";
