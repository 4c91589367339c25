import { checkDataDisk } from "../../host/home/mod.ts";
import type { EffectOf, Supervision } from "./supervision.ts";

/** Starts the process of an instance, and tells the core whether that has worked. */
export function spawnWorker(supervisor: Supervision, effect: EffectOf<"spawn">): void {
  const { core } = supervisor;
  const { id, release, isHeld } = effect;
  const code = supervisor.deployed.release(id.service, release);
  const wait = code && supervisor.tasks.startWait(id.service, code);
  // The slot stays "spawning" meanwhile, so the wait counts as no failure.
  if (wait !== undefined) return void wait.then(() => supervisor.isEnding || supervisor.apply([effect]));
  let pid: number;
  try {
    if (code === undefined) throw new Error(`release ${release} is gone`);
    if (core.instance(id)?.state === "draining") throw new Error("it was stopped meanwhile");
    if (supervisor.imageWaits.blockOf(id.service, code)) throw new Error("its image is missing, and is pulled again");
    const absent = supervisor.hostPathWaits.blockOf(id.service, code);
    if (absent?.failure !== undefined) throw new Error(absent.failure);
    supervisor.memory.assertHeadroom();
    checkDataDisk(id.service);
    const env = supervisor.options.environmentOf?.(id.service, code) ?? code.env;
    if (!isHeld) supervisor.showFiles(id.service, release);
    pid = supervisor.processes.spawn(id, { release, package: code.package, env, marks: code.marks, isHeld });
  } catch (error) {
    // A missing lease is expected when the service moves to another node: the lease is released just before the stop.
    const lacksLease = supervisor.lacksLease(id.service, code);
    supervisor.apply(core.onSpawnFailed(id, (error as Error).message, supervisor.now(), lacksLease));
    return;
  }
  supervisor.apply(core.onSpawned(id, pid, supervisor.now()));
  supervisor.stalls.watch(id.service);
  supervisor.restarts.write(core.instancesOf(id.service));
}
