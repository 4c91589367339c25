import { existsSync, readFileSync } from "node:fs";
import { type Delegation, delegationOf, type DelegationProblem } from "../host/sandbox/mod.ts";
import { home } from "../host/home/mod.ts";
import { agentPid } from "./agent_pid.ts";
import { type CheckResult, ok, warn } from "./check.ts";
import { instanceSandboxes } from "../service/inspect/mod.ts";

/** The facts that decide how resource limits are enforced. */
export interface LimitFacts {
  readonly platform: string;
  /** The agent's cgroup delegation; without an agent, that of this command. */
  readonly delegation: Delegation;
  readonly hasAgent: boolean;
  /** The options that the kernel was booted with. */
  readonly bootOptions: readonly string[];
  /** Whether a running instance has a limit that no cgroup enforces. */
  readonly isMissed: boolean;
}

const UNIT = "run the agent in a systemd unit with `Delegate=yes`, as `cell setup` does (`cell help guide setup`)";
const DIAGNOSES: { readonly [problem in DelegationProblem]: readonly [found: string, advice: string] } = {
  absent: ["no cgroup v2", 'boot with `systemd.unified_cgroup_hierarchy=1` (OpenRC: `rc_cgroup_mode="unified"`)'],
  "read-only": ["the agent cannot write its control group", `${UNIT}; give a container a writable cgroup`],
  shared: ["the agent shares its control group with other programs", UNIT],
  "not delegated": ["systemd has not delegated the agent's control group", UNIT],
};
const RASPBERRY_PI =
  "add `cgroup_enable=memory` to the one line of /boot/firmware/cmdline.txt (or /boot/cmdline.txt) and reboot";
const WITHOUT = {
  memory: "the agent watches memory",
  cpu: "CPU is not limited",
  pids: "the agent counts processes",
} as const;

/** Returns the finding on resource limits. A missing controller is a warning only if a running service needs it. */
export function examineLimits(facts: LimitFacts): CheckResult {
  if (facts.platform !== "linux") return ok("none: memory, CPU and processes are limited on Linux only");
  const { controllers } = facts.delegation;
  const missing = (["memory", "cpu", "pids"] as const).filter((controller) => !controllers.includes(controller));
  if (missing.length === 0) return ok("cgroup v2 limits memory, CPU and processes");
  const [cause, cure] = causeOf(facts, missing);
  const isMemoryOff = facts.bootOptions.includes("cgroup_disable=memory") && missing.includes("memory") &&
    !facts.bootOptions.includes("cgroup_enable=memory");
  const isOnlyFault = isMemoryOff && missing.length === 1;
  const found = [cause, ...isMemoryOff ? ["the kernel was booted with cgroup_disable=memory"] : []].join(", and ");
  const advice = [...isOnlyFault ? [] : [cure], ...isMemoryOff ? [RASPBERRY_PI] : []].join("; ");
  const effects = missing.map((controller) => WITHOUT[controller]).join(", ");
  return facts.isMissed ? warn(`${found}: ${effects}`, advice) : { ...ok(`${found}: ${effects}`), advice };
}

function causeOf(
  { delegation: { problem }, hasAgent }: LimitFacts,
  missing: readonly string[],
): readonly [string, string] {
  if (!hasAgent && problem !== "absent") return ["an agent started from here gets no full control group", UNIT];
  if (problem !== undefined) return DIAGNOSES[problem];
  const cure = "a user's unit gets a controller only if `user@.service` has `Delegate=memory cpu pids`";
  return [`the agent's control group lacks ${missing.join(" and ")}`, cure];
}

/** Reads the facts that decide what enforces `memory`, `cpu` and `processes` in `[cell.capsid]`. */
export function limitFacts(): LimitFacts {
  const agent = agentPid();
  const limits = instanceSandboxes().flatMap((sandbox) => [sandbox.memoryBytes, sandbox.cpuShare, sandbox.processes]);
  return {
    platform: process.platform,
    delegation: delegationOf(agent ?? process.pid, home()),
    hasAgent: agent !== undefined,
    bootOptions: existsSync("/proc/cmdline") ? readFileSync("/proc/cmdline", "utf8").split(/\s+/) : [],
    isMissed: limits.some((limit) => limit !== null && limit.keeper !== "cgroup"),
  };
}
