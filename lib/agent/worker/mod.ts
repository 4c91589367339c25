/**
 * One instance of a deployed service: the process that the node agent starts, and that does not need the agent
 * afterwards.
 *
 * It opens its package and checks every byte, takes the name of its instance, turns the code's output into its log,
 * loads the code, serves, and tells the agent. Then it reports its load at every interval. A dead agent costs one check
 * of its socket per interval, and the worker registers with a new one at the next. Calls notice neither. A report
 * without a change is no call: it goes into memory that the agent reads (`shared_memory_heartbeats.ts`).
 *
 * **The end.** SIGTERM drains the instance; a second one ends it at once. It ignores SIGINT, which a terminal sends to
 * every process of a group: the agent decides what it means. A failure before the service answers is a line in the log
 * and exit code 1. Afterwards the service goes on, whatever errors its code forgets to handle, as with `cell run`.
 *
 * **Output.** `console` and `process.stdout` write into the log directly. `Bun.inspect` formats, without node:console
 * and node:stream, which would cost 2 MB in each of hundreds of workers that never print an object. Turned down: a pipe
 * to the process itself, which needs the event loop, so that a crash loses the lines that matter most.
 *
 * **Children** do write into pipes, so that their lines get times, and a watcher ends them with the worker
 * (`capture_children.ts`). `run_program.ts` serves a package that has a foreign program, HTTP or TCP.
 *
 * **Memory.** Hundreds of idle workers share one machine. So the chunk that a worker loads has no command line, no
 * compiler and no database, and it reports its load over one connection with the codecs of a few methods.
 */
export { runRoleInProcess } from "./run_role_in_process.ts";
export { enterPackage, openRelease, prepareTree, runWorker, type WorkerOptions } from "./run_worker.ts";
