/**
 * `cell exec` shares the root and the network of a running instance, so that `psql` finds its server. The worker leaves
 * a record in its scratch folder, and the agent starts the task's runner in that worker's namespaces.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Launch, type StoredSandbox, systemProgram, temporaryFolderOf } from "../../host/sandbox/mod.ts";
import { jsonIfReadable, processEntry } from "../../host/sys/mod.ts";
import { type ContainerOrder, withContainerOrder } from "./container_order.ts";
import type { RootView } from "./container_root.ts";

const RECORD = "running.v1.json";

/** The record of a container whose program is ready. */
export interface RunningContainer {
  readonly view: RootView;
  /** The variables with its own address and those of `uses`. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** Lets `joinRunningContainer` find this worker's container. */
export function recordRunningContainer(scratchFolder: string, running: RunningContainer): void {
  writeFileSync(join(scratchFolder, RECORD), JSON.stringify(running));
}

/** The launch that runs `runner` in one of `sandboxes`; undefined if none has a ready program, or without nsenter. */
export function joinRunningContainer(
  sandboxes: readonly StoredSandbox[],
  runner: Omit<Launch, "files">,
  order: ContainerOrder,
): Launch | undefined {
  const nsenter = systemProgram("nsenter");
  if (nsenter === null) return undefined;
  for (const { plan, worker } of sandboxes) {
    if (worker === undefined || processEntry(worker.pid)?.startTicks !== worker.startTicks) continue;
    const running = jsonIfReadable(join(temporaryFolderOf(plan.ownFolder), RECORD), (read: RunningContainer) => read);
    if (running === undefined) continue;
    const options = ["-t", String(worker.pid), "-U", "-m", "-n", "-p", "-i", "-u", "--preserve-credentials", "--"];
    return withContainerOrder({ ...runner, command: [nsenter, ...options, ...runner.command] }, { ...order, running });
  }
  return undefined;
}
