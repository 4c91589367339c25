import type { ResourceLimits } from "../capsid_settings.ts";
import type { Controller } from "./delegation.ts";

/** The keeper of a limit: the kernel by a control group, the agent by looking, or nobody. */
export type Keeper = "cgroup" | "agent" | "nobody";

/** The keeper of each limit. */
export type Keepers = { readonly [limit in keyof ResourceLimits]-?: Keeper };

/** The keepers on a machine where the agent has these controllers. The agent needs Linux's /proc to look. */
export function keepersOf(
  controllers: readonly Controller[],
  isAgentLooking: boolean = process.platform === "linux",
): Keepers {
  const otherwise = isAgentLooking ? "agent" : "nobody";
  return {
    memoryBytes: controllers.includes("memory") ? "cgroup" : otherwise,
    cpuShare: controllers.includes("cpu") ? "cgroup" : "nobody",
    processes: controllers.includes("pids") ? "cgroup" : otherwise,
  };
}

/** A sentence for each of these limits that nobody keeps. */
export function unkeptLimits(limits: ResourceLimits, keepers: Keepers): string[] {
  const subjects = [["memoryBytes", "memory is"], ["cpuShare", "CPU is"], ["processes", "processes are"]] as const;
  return subjects.filter(([limit]) => limits[limit] !== undefined && keepers[limit] === "nobody")
    .map(([, subject]) => `${subject} not limited: no control group does that here (see \`cell doctor\`)`);
}
