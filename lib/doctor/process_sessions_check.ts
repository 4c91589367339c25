import { readFileSync } from "node:fs";
import { orElse } from "../base/mod.ts";
import { limitedPid } from "./agent_pid.ts";
import { plainBunSpawnOptions } from "./plain_bun_spawn_options.ts";
import { type CheckResult, fail, ok, warn } from "./check.ts";
import { controlGroups, type ProcessEntry, processEntry } from "../host/sys/mod.ts";

/** The recommended minimum process limit: enough for a few dozen instances with several threads each. */
const PROCESSES_MIN = 1024;

/** Whether a process can be started that outlives this one's terminal, as `cell up` and every instance need. */
export async function checkSessions(): Promise<CheckResult> {
  const child = Bun.spawn([process.execPath, "-e", "await Bun.stdin.text()"], {
    ...plainBunSpawnOptions(),
    detached: true,
    stdin: "pipe",
    stdout: "ignore",
    stderr: "ignore",
  });
  try {
    return examineSession(child.pid, processEntry(child.pid));
  } finally {
    child.stdin.end();
    await child.exited;
  }
}

/** How many processes the agent may start. */
export function checkProcesses(): CheckResult {
  const unknown = ok("the kernel does not tell; `ulimit -u` does");
  const pid = limitedPid();
  return orElse(() => examineProcesses(readFileSync(`/proc/${pid}/limits`, "utf8"), readPidsMax(pid)), unknown);
}

/** Returns the finding on a detached child's session. `entry` is undefined if the kernel does not show it. */
export function examineSession(pid: number, entry: Pick<ProcessEntry, "group" | "session"> | undefined): CheckResult {
  const { group, session } = entry ?? { group: pid, session: pid };
  if (group === pid && session === pid) return ok("processes start in a session of their own");
  return fail(
    `a child is in session ${session} and group ${group}, not in its own`,
    "something keeps setsid from working, such as a seccomp profile of the container: allow it",
  );
}

/** The finding for a process with these /proc/PID/limits in a control group with this pids.max. */
export function examineProcesses(limits: string, pidsMax: string | undefined): CheckResult {
  const [, soft = ""] = /^Max processes\s+(\S+)/m.exec(limits) ?? [];
  const found = `${soft}${pidsMax === undefined ? "" : `, pids.max ${pidsMax}`}`;
  if (!isTooFew(soft) && !isTooFew(pidsMax ?? "max")) return ok(found);
  const advice = isTooFew(soft)
    ? `\`ulimit -u ${PROCESSES_MIN}\``
    : "`TasksMax=infinity` in the unit, or a larger pids limit";
  return warn(found, `each instance is a process with some threads: ${advice}`);
}

function isTooFew(limit: string): boolean {
  return /^\d+$/.test(limit) && Number(limit) < PROCESSES_MIN;
}

/** The smallest limit of the control groups that a process is in. */
function readPidsMax(pid: number): string | undefined {
  const limits = controlGroups("pids", "/", pid).flatMap(({ read }) => read("pids.max") ?? []);
  const numbers = limits.filter((limit) => limit !== "max").map(Number);
  return numbers.length === 0 ? limits[0] : String(Math.min(...numbers));
}
