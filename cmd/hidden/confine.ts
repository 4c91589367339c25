/** `cell __confine HOW COMMAND...`: becomes a worker under Landlock. */
export { launchConfined as main } from "../../lib/host/sandbox/mod.ts";
