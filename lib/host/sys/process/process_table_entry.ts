import { uptime } from "node:os";
import { MS, SECOND } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";

/** The unit of times in /proc: USER_HZ is 100 on every platform that a binary is built for. */
const TICK_MS = 10 * MS;

/** What the kernel says of a process (proc_pid_stat(5)). */
export interface ProcessEntry {
  readonly pid: number;
  /** That of its program, unless it has set another one. */
  readonly name: string;
  readonly isZombie: boolean;
  /** The process that started it, or that took it over when that one ended; 0 where it is not to be seen from here. */
  readonly parent: number;
  /** The process group, which has the pid of its leader. */
  readonly group: number;
  /** The session, which has the pid of its leader. */
  readonly session: number;
  /** Since it started, whatever was done to the clock. */
  readonly ageMs: number;
  /** When it started, in ticks since the machine did: with the pid it names a process for ever. */
  readonly startTicks: number;
  /** The processor time that it has used, its own and the kernel's for it. */
  readonly cpuMs: number;
  /** The same of its children that have ended. */
  readonly childrenCpuMs: number;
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
  };
}
