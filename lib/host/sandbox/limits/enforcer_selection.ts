import type { ResourceLimits } from "../capsid_settings.ts";
import type { Controller } from "./cgroup_delegation.ts";

/** The enforcer of a limit: the kernel by a control group, the agent by polling, or nobody. */
export type Enforcer = "cgroup" | "agent" | "nobody";

/** The enforcer of each limit. */
export type Enforcers = { readonly [limit in keyof ResourceLimits]-?: Enforcer };

/**
 * Returns who enforces each resource limit, given the cgroup controllers that the agent may use. Enforcement by polling
 * needs Linux's /proc.
 */
export function enforcersOf(
  controllers: readonly Controller[],
  canAgentPoll: boolean = process.platform === "linux",
): Enforcers {
  const otherwise = canAgentPoll ? "agent" : "nobody";
  return {
    memoryBytes: controllers.includes("memory") ? "cgroup" : otherwise,
    cpuShare: controllers.includes("cpu") ? "cgroup" : "nobody",
    processes: controllers.includes("pids") ? "cgroup" : otherwise,
  };
}

/** Returns a warning for each configured resource limit that neither the kernel nor the agent can enforce. */
export function unenforcedLimits(limits: ResourceLimits, enforcers: Enforcers): string[] {
  const subjects = [["memoryBytes", "memory is"], ["cpuShare", "CPU is"], ["processes", "processes are"]] as const;
  return subjects.filter(([limit]) => limits[limit] !== undefined && enforcers[limit] === "nobody")
    .map(([, subject]) => `${subject} not limited: no control group does that here (see \`cell doctor\`)`);
}
