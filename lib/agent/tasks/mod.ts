/**
 * A *task* is one command that runs to its end as a process of a service: `cell exec`, or `[cell] before_release`.
 *
 * The agent starts a *runner* (`run_task.ts`) as it starts a worker: with the variables, the sandbox and the limits of a release.
 * The runner opens the ports of `uses` and starts the command, which inherits three pipes to the agent (`task.ts`). Signals and
 * terminal sizes go through a file (`control_file.ts`). A task has an instance number, but serves nothing.
 *
 * A command of `cell exec` runs *inside* a running instance if that is an image's, or with `--inside`, and then ends with it.
 * Any other task has a sandbox of its own, which shares only the IPC with the service's instances.
 *
 * **Invariants.**
 * - No task outlives its agent, or the lease under which it began. The runner sees to both by itself.
 * - A task that has ended has no process left, and the copies of the data have its writes.
 * - A release with the mark `beforeRelease` in `state.db` starts no instance (`before_release_runs.ts`).
 *
 * **Turned down.**
 * - Running the command in the first worker: a stop-first swap would end the old release before a migration that may fail.
 * - Always entering the sandbox of a running worker: a stopped or crashing service has none, and a deploy would kill a
 *   long command. An image is entered where it can be, because its ports and sockets exist nowhere else.
 */
export { BeforeReleaseRuns } from "./before_release_runs.ts";
export { ExecService } from "./exec_service.ts";
export { runScript, runTask } from "./run_task.ts";
export { type TaskLeases, Tasks } from "./task_table.ts";
