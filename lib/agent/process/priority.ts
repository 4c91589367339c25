/**
 * Gives the agent and its roles more of a busy processor than users' code, so that leases are renewed in time. Nice
 * values need neither root nor a control group. Where Linux shares the processor among sessions (autogroups), they
 * have no effect, but each worker has a session and so a share of its own.
 */
import { getPriority } from "node:os";
import { setNice } from "../../host/sys/mod.ts";

/** Five steps are a third of the weight. With more, other busy programs of the machine would starve the services. */
const NICE_STEPS = 5;
const NICE_MAX = 19;

/** Raises this agent's priority if the user may, so that its services have the usual one. An operator's value stays. */
export function raiseAgentPriority(): void {
  if (getPriority() === 0) setNice(process.pid, -NICE_STEPS);
}

/** Puts a process that is about to run users' code below the agent. Its children inherit that. */
export function lowerPriority(pid: number): void {
  setNice(pid, Math.min(NICE_MAX, getPriority() + NICE_STEPS));
}
