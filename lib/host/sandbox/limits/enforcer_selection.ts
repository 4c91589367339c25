import type { ResourceLimits } from "../capsid_settings.ts";
import type { Controller } from "./cgroup_delegation.ts";

/** The enforcer of a limit: the kernel by a control group, the agent by polling, or nobody. */
export type Enforcer = "cgroup" | "agent" | "nobody";

/** The enforcer of each limit. */
export type Enforcers = { readonly [limit in keyof ResourceLimits]-?: Enforcer };

/** The enforcers on a machine where the agent has these controllers. The agent needs Linux's /proc to poll. */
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

/** A sentence for each of these limits that nobody enforces. */
export function unenforcedLimits(limits: ResourceLimits, enforcers: Enforcers): string[] {
  const subjects = [["memoryBytes", "memory is"], ["cpuShare", "CPU is"], ["processes", "processes are"]] as const;
  return subjects.filter(([limit]) => limits[limit] !== undefined && enforcers[limit] === "nobody")
    .map(([, subject]) => `${subject} not limited: no control group does that here (see \`cell doctor\`)`);
}
