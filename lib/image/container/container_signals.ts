import { statSync } from "node:fs";
import { constants } from "node:os";
import { orElse, succeeds } from "../../base/mod.ts";
import { type ProcessEntry, textIfReadable } from "../../host/sys/mod.ts";

/**
 * Sends a signal to the program of a container, and returns the pids that got it. `processes` are bubblewrap and all
 * below it, and `programPid` is the program's pid in its own namespace. If the program neither catches nor blocks it, its group gets
 * the signal in any case, because a shell may stand before a server. A container without its program is killed.
 */
export function signalProgram(
  processes: readonly ProcessEntry[],
  programPid: number,
  signal: NodeJS.Signals,
  to: "program" | "group",
): number[] {
  const inside = processes.flatMap(({ pid, group }) => {
    const status = textIfReadable(`/proc/${pid}/status`) ?? "";
    const innerPid = Number(/^NSpid:\s\d+\s(\d+)$/m.exec(status)?.[1] ?? 0);
    const maskOf = (name: string): bigint =>
      BigInt(`0x${new RegExp(`^${name}:\\s(\\w+)`, "m").exec(status)?.[1] ?? 0}`);
    // s6 blocks the signal, and reads it from a signalfd.
    const handlers = maskOf("SigCgt") | maskOf("SigBlk");
    return innerPid < programPid ? [] : [{ pid, group, innerPid, handlers }];
  });
  const program = inside.find(({ innerPid }) => innerPid === programPid);
  if (program === undefined || signal === "SIGKILL") return send(processes, "SIGKILL");
  const hasHandler = (program.handlers >> BigInt(constants.signals[signal] - 1) & 1n) === 1n;
  return send(
    to === "program" && hasHandler ? [program] : inside.filter(({ group }) => group === program.group),
    signal,
  );
}

/**
 * Like `signalProgram`, for the group of a command that has joined a running container. `processes` are those of its
 * task. bubblewrap is left out, because it would die of the signal and lose the command's exit code.
 */
export function signalJoined(processes: readonly ProcessEntry[], signal: NodeJS.Signals): number[] {
  const launchers = processes.filter(({ name }) => name === "bwrap").map(({ pid }) => pid);
  const others = processes.filter(({ pid }) => !launchers.includes(pid));
  const command = others.find(({ parent }) => launchers.includes(parent));
  if (command === undefined || signal === "SIGKILL") return send(processes, "SIGKILL");
  return send(others.filter(({ group }) => group === command.group), signal);
}

/** Reads an image's stop signal, such as "SIGQUIT", "quit" or "3"; undefined if there is no such signal. */
export function signalNamed(written: string): NodeJS.Signals | undefined {
  const name = `SIG${written.toUpperCase().replace(/^SIG/, "")}`;
  const found = Object.entries(constants.signals).find(([one, number]) => one === name || String(number) === written);
  return found?.[0] as NodeJS.Signals | undefined;
}

/** Kills the processes whose root is the overlay at `root`, orphans too. Returns their pids. */
export function killInRoot(processes: readonly ProcessEntry[], root: string): number[] {
  const { dev } = statSync(root);
  return send(processes.filter(({ pid }) => orElse(() => statSync(`/proc/${pid}/root`).dev === dev, false)), "SIGKILL");
}

function send(processes: readonly { readonly pid: number }[], signal: NodeJS.Signals): number[] {
  return processes.map(({ pid }) => pid).filter((pid) => succeeds(() => process.kill(pid, signal)));
}
