/** Finds the running sandboxes of a service with which a new one shares namespaces. */
import { type SandboxPlan, serviceOfPlan, type StoredSandbox, storedSandboxes } from "../../host/sandbox/mod.ts";
import { type ContainerOrder, findRunningContainer } from "../../image/container/mod.ts";
import { packagePath } from "../../package/mod.ts";
import { isRunning } from "./process_scan.ts";

/** An instance that a command can enter. */
export interface RunningInstance {
  /** The instance id, SERVICE@NUMBER. */
  readonly name: string;
  readonly workerPid: number;
  readonly container: ContainerOrder["running"];
  hasEnded(): boolean;
}

/** Returns the newest instance that has the sandbox of `task` and, if it is an image's, a ready program. */
export function findInstance(task: SandboxPlan, sha256: string): RunningInstance | undefined {
  for (const { plan, worker } of sandboxesBeside(task)) {
    if (worker === undefined || !isRunning(worker)) continue;
    if (plan.view === "own" && !plan.read.includes(packagePath(sha256))) continue;
    const found = plan.container && findRunningContainer(plan, worker.pid);
    if (plan.container !== undefined && found === undefined) continue;
    const hasEnded = (): boolean => !isRunning(worker) || (found !== undefined && !isRunning(found.init));
    return { name: plan.instance, workerPid: worker.pid, container: found?.running, hasEnded };
  }
  return undefined;
}

/**
 * Returns the sandboxes whose IPC a new one should share, the best first. A task takes that of an instance. An instance
 * takes that of a command which has outlived its predecessor, or began without one: either may start a database.
 */
export function ipcPartners(plan: SandboxPlan, purpose: "instance" | "task"): StoredSandbox[] {
  if (plan.level !== "bubblewrap" || plan.view !== "own") return [];
  const sandboxes = sandboxesBeside(plan);
  if (purpose === "instance") return sandboxes.filter(({ spares }) => spares === serviceOfPlan(plan));
  // A sandbox without a worker is a task's, or that of an instance which has only just been started.
  return sandboxes.toSorted((one, other) => Number(one.worker === undefined) - Number(other.worker === undefined));
}

/** The stored sandboxes of the same service and kind, the newest first. */
function sandboxesBeside(own: SandboxPlan): StoredSandbox[] {
  return storedSandboxes()
    .filter(({ plan }) =>
      serviceOfPlan(plan) === serviceOfPlan(own) && plan.level === own.level && plan.view === own.view
    )
    .sort((one, other) => (other.launcher.startTicks ?? 0) - (one.launcher.startTicks ?? 0));
}
