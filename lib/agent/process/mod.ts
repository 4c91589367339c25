/**
 * The operating system's side of supervision: starting a worker, signalling it, hearing of its end, and finding what a
 * former agent left behind. It decides nothing.
 *
 * **A worker leads a session.** Its pid is the number of its process group. So everything that it starts can be ended
 * with it, and a terminal's signals do not reach it. A child that has made a session of its own has left on purpose,
 * and is left alone, unless the service has a program (`lib/service/program`). Control groups would hold everything, but
 * need a machine that delegates them.
 *
 * **A worker runs in a sandbox** (`release_sandboxes.ts`). Under bubblewrap the agent's child is only a launcher, which passes on
 * the worker's exit status. The kernel names the worker when it asks for its name, and it leads a session from then on.
 * Signals go to the worker (`worker_processes.ts`).
 *
 * **Two kinds of workers.** The runtime reports the end of a child. An adopted worker is usually no child of this
 * agent: the agent notices its end by the end of a connection to it, and then looks at its pid together with its start
 * time, because pids are used again. After the agent has executed its new binary, the workers are still its children,
 * but the runtime does not know them. They are reaped by pid, or they would stay as zombies. Turned down: polling all
 * pids, and pidfds through libc. A connection costs nothing while nothing happens.
 *
 * **Nothing is killed on a guess.** A process is ours if its environment has this home and an instance's name, and if
 * it is a worker by its command line or is in the session of a worker that is gone. Before a process is signalled, its
 * start time must be that of the worker.
 *
 * **Invariants.** `onExit` comes once for every worker, after its group was killed. A worker gets nothing of the agent
 * but its standard files, and no environment but what is listed.
 */
export { evictStaleAgents } from "./evict_stale_agents.ts";
export { countProcesses, type HeldPort, heldPorts } from "./instance_listening_ports.ts";
export { awaitDrain, findOrphans, killOrphans } from "./orphans.ts";
export { reapInheritedChildren } from "./inherited_children.ts";
export { ping, type Pong, statsOf } from "./ping.ts";
export { makeExpendable, ProcessManager } from "./process_manager.ts";
export { isRunning, mayBeWorkerOf } from "./process_scan.ts";
export { processEntry } from "../../host/sys/mod.ts";
export { ownPlaces, ReleaseSandboxes } from "./release_sandboxes.ts";
export { extraDrainMs, timeoutsOf } from "./release_timeouts.ts";
export { sweepSandboxes } from "./worker_processes.ts";
export { identityOf, killGroup } from "./signal.ts";
export { workerEnvironment } from "./worker_environment.ts";
export { prepareStage } from "./release_stage.ts";
