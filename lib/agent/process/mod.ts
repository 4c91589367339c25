/**
 * The operating system's side of supervision: starting a worker, signalling it, detecting its exit, and finding the
 * processes that a previous agent left behind. It makes no decisions.
 *
 * **A worker is a session leader.** Its pid is the id of its process group. So everything that it starts can be killed
 * with it, and a terminal's signals do not reach it. A child that has created its own session has left on purpose, and
 * is left alone unless the service has a program (`lib/service/program`). Control groups would contain every child, but
 * need a machine that delegates them.
 *
 * **A worker runs in a sandbox** (`release_sandboxes.ts`). Under bubblewrap the agent's child is only a launcher, which
 * passes on the worker's exit status. The agent gets the worker's pid from the kernel when the worker claims its name,
 * and the worker leads a session from then on. Signals go to the worker (`worker_processes.ts`).
 *
 * **Workers are spawned or adopted.** The runtime reports the exit of a spawned child. An adopted worker is usually not
 * a child of this agent. The agent holds a connection to it, and when that closes, checks its pid and start time,
 * because pids are reused. After the agent has executed its new binary, the workers are still its children, but the
 * runtime does not know them, so the agent reaps them by pid. Polling all pids, and pidfds through libc, were rejected:
 * an idle connection costs nothing.
 *
 * **Only identified processes are killed.** A process belongs to this node if its environment has this home and an
 * instance's name, and it either has a worker's command line or is in the session of a dead worker. Before a process is
 * signalled, its start time must match the worker's.
 *
 * **Invariants.** `onExit` is called once for every worker, after its group was killed. A worker inherits only the
 * standard file descriptors and the listed environment variables.
 */
export { evictStaleAgents } from "./evict_stale_agents.ts";
export { listedDifference, missedListedFile, needsOwnFolder, overlapWarnings } from "./listed_folders.ts";
export { countProcesses, type HeldPort, heldPorts } from "./instance_listening_ports.ts";
export { awaitDrain, findOrphans, killOrphans } from "./orphans.ts";
export { reapInheritedChildren } from "./inherited_children.ts";
export { ping, statsOf } from "./ping.ts";
export { makeExpendable, ProcessManager } from "./process_manager.ts";
export { isRunning, mayBeWorkerOf } from "./process_scan.ts";
export { ReleaseSandboxes, releaseVariables } from "./release_sandboxes.ts";
export { findInstance, type RunningInstance } from "./running_sandboxes.ts";
export { longestDrainMs, timeoutsOf } from "./release_timeouts.ts";
export { sweepSandboxes } from "./worker_processes.ts";
export { killGroup } from "./signal.ts";
export { workerEnvironment } from "./worker_environment.ts";
export { unpackedImageOf } from "./image_sandbox.ts";
export { lowerPriority, raiseAgentPriority } from "./priority.ts";
export { hostPathsOfPackage, pendingPathsOfPackage } from "./host_paths.ts";
export { assertConfinable } from "./confined_packages.ts";
