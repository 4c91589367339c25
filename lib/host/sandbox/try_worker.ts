/** Both sides of a trial worker of `cell doctor`. It prints a line when it is ready, and runs until its stdin ends. */
import { closeSync } from "node:fs";
import { MINUTE, orElse } from "../../base/mod.ts";
import { allPids, processEntry } from "../sys/mod.ts";
import { namespaceOf } from "../sys/namespaces/mod.ts";
import type { Launch } from "./sandbox_plan.ts";

const TRIAL_MS_MAX = 1 * MINUTE;

type TrialProcess = Bun.Subprocess<"pipe", "pipe", "pipe">;

/** The steps that `tryWorker` takes while the worker runs. */
export interface WorkerTrial {
  /** Throws if the worker does not serve. */
  readonly call?: () => Promise<void>;
  /** Returns a launch that enters the worker's sandbox. It needs bubblewrap. */
  readonly enter?: ((workerPid: number) => Launch) | undefined;
}

/** Starts a worker that calls `holdTrial`, and takes the steps. Returns which step has failed, and why. */
export async function tryWorker(launch: Launch, { call, enter }: WorkerTrial): Promise<string | undefined> {
  const worker = start(launch);
  try {
    const { done } = await worker.stdout.getReader().read();
    if (done) return `the start fails (${await failureOf(worker)})`;
    await call?.();
    if (enter === undefined) return undefined;
    const command = start(enter(workerBelow(worker.pid)));
    return await command.exited === 0 ? undefined : `\`cell exec\` cannot enter it (${await failureOf(command)})`;
  } finally {
    worker.stdin.end();
    await worker.exited;
  }
}

/** In the worker: reports that it is ready, and exits when `tryWorker` is done. */
export async function holdTrial(): Promise<never> {
  console.log("ready");
  await Bun.stdin.text();
  process.exit(0);
}

function start({ command, env, files }: Launch): TrialProcess {
  try {
    const stdio = ["pipe", "pipe", "pipe", ...files] as ["pipe", "pipe", "pipe"];
    // Ctrl-C must not reach bubblewrap: if it dies while it starts, its child waits for it forever.
    const child = Bun.spawn([...command], { cwd: "/", env, stdio, detached: true });
    // Kill the whole group. A worker that hangs would outlive bubblewrap, and keep its stdout open.
    const timer = setTimeout(() => orElse(() => process.kill(-child.pid, "SIGKILL"), false), TRIAL_MS_MAX);
    void child.exited.then(() => clearTimeout(timer));
    return child;
  } finally {
    for (const fd of files) closeSync(fd);
  }
}

async function failureOf(child: TrialProcess): Promise<string> {
  const exitCode = await child.exited;
  if (child.signalCode !== null) return `ended by ${child.signalCode}`;
  return (await child.stderr.text()).trim().split("\n")[0] || `exit code ${exitCode}`;
}

/** bubblewrap starts the first process of the sandbox, and that starts the worker. */
function workerBelow(launcher: number): number {
  const parentOf = (pid: number | undefined): number | undefined => pid && processEntry(pid)?.parent;
  const own = namespaceOf("self", "pid");
  const isInside = (pid: number): boolean => orElse(() => namespaceOf(pid, "pid") !== own, false);
  const worker = allPids().find((pid) => parentOf(parentOf(pid)) === launcher && isInside(pid));
  if (worker === undefined) throw new Error("the trial's worker has ended early");
  return worker;
}
