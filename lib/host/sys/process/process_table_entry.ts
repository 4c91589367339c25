import { uptime } from "node:os";
import { MS, SECOND } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";

/** The unit of times in /proc: USER_HZ is 100 on every platform that a binary is built for. */
const TICK_MS = 10 * MS;

/** The status of a process, from /proc/PID/stat (proc_pid_stat(5)). */
export interface ProcessEntry {
  readonly pid: number;
  /** The process name: the name of its program, unless the process has changed it. */
  readonly name: string;
  readonly isZombie: boolean;
  /** The parent's pid; 0 if the parent is outside this pid namespace. */
  readonly parent: number;
  /** The process group id, which is the pid of the group's leader. */
  readonly group: number;
  /** The session id, which is the pid of the session's leader. */
  readonly session: number;
  /** The time since the process started, unaffected by changes of the wall clock. */
  readonly ageMs: number;
  /** The start time in ticks since boot. Together with the pid, it identifies a process uniquely. */
  readonly startTicks: number;
  /** The CPU time that the process has used, in user and kernel mode. */
  readonly cpuMs: number;
  /** The CPU time of the process's children that have ended. */
  readonly childrenCpuMs: number;
  /** The number of its minor and major page faults. */
  readonly pageFaults: number;
}

/** A process's entry; undefined when there is none, or no table that can be read (outside of Linux). */
export function processEntry(pid: number): ProcessEntry | undefined {
  const text = textIfReadable(`/proc/${pid}/stat`);
  if (text === undefined) return undefined;
  // The second field is a name in parentheses that may hold anything; what follows it starts with the third.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const field = (number: number) => fields[number - 3] ?? "";
  const startTicks = Number(field(22));
  return {
    pid,
    name: text.slice(text.indexOf("(") + 1, text.lastIndexOf(")")),
    isZombie: field(3) === "Z",
    parent: Number(field(4)),
    group: Number(field(5)),
    session: Number(field(6)),
    ageMs: Math.max(0, uptime() * SECOND - startTicks * TICK_MS),
    startTicks,
    cpuMs: (Number(field(14)) + Number(field(15))) * TICK_MS,
    childrenCpuMs: (Number(field(16)) + Number(field(17))) * TICK_MS,
    pageFaults: Number(field(10)) + Number(field(12)),
  };
}

/** Identifies a process by pid and start time, because pids are reused. */
export interface ProcessIdentity {
  readonly pid: number;
  /** See `ProcessEntry`; undefined where there is no table of processes. */
  readonly startTicks: number | undefined;
}

/** The process that has a pid now. */
export function identityOf(pid: number): ProcessIdentity {
  return { pid, startTicks: processEntry(pid)?.startTicks };
}
