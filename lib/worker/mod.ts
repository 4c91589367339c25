/**
 * The worker: the process that runs one instance of a deployed service. The node agent starts it, and is not needed
 * afterwards.
 *
 * The worker opens and verifies its package, claims its instance name, redirects output to its log, loads the code,
 * serves, and registers with the agent. Then it reports its load at every interval. If the agent dies, the worker
 * checks its socket once per interval and registers with the next agent; calls are unaffected. An unchanged report is
 * written to shared memory instead of being sent as a call (`shared_memory_heartbeats.ts`).
 *
 * **Stopping.** SIGTERM drains the instance; a second one ends it at once. The worker ignores SIGINT, which a terminal
 * sends to every process of a group, and leaves that decision to the agent. A failure before the service answers is
 * logged and gives exit code 1. Afterwards unhandled errors do not stop the service, as with `cell run`.
 *
 * **Output.** `console` and `process.stdout` write directly to the log. `Bun.inspect` does the formatting, because
 * node:console and node:stream would cost 2 MB in each of hundreds of workers that never print an object. A pipe to the
 * process itself was rejected: it needs the event loop, so a crash would lose the lines that matter most.
 *
 * **Child processes** do write to pipes, so that their lines get timestamps, and a watcher kills them when the worker
 * exits (`capture_children.ts`). `run_program.ts` serves a package that has a foreign program, HTTP or TCP.
 *
 * **Memory.** Hundreds of idle workers share one machine. So the chunk that a worker loads contains no command-line
 * parser, compiler or database, and it reports its load over one connection with the codecs of a few methods.
 */
export { runRoleInProcess } from "./run_role_in_process.ts";
export * from "./run_worker.ts";
export { serveSite } from "./lazy_used_site.ts";
export { openContainer } from "./open_container.ts";
export { type CallFilters, ioUringAdvice } from "./io_uring_advice.ts";
export { loadFileAdvice } from "./lazy_file_advice.ts";
