/**
 * Serves a service that has `command`, `uses`, `[cell.http]` or `[cell.tcp]`, for a worker and for `cell run`.
 * `serve_program.ts` gives it its ports, starts the child or loads the entry, waits for the health check, and serves the proxy
 * methods beside the typed ones.
 *
 * **The tree ends with this process.** Every descendant inherits a mark (`ProcessTree`), and a small shell waits for the end of
 * this process and kills all that have it (`TreeWatcher`). The agent does the same, and waits until they are gone.
 *
 * **Turned down.**
 * - A pid namespace: it needs privileges or user namespaces, which many machines refuse.
 * - PDEATHSIG: it needs a launcher, and reaches only the child. Every process of PostgreSQL has a session of its own.
 * - A subreaper in front of the child: a second runtime for each instance.
 * - Passing a listening socket: few programs take one.
 */
export { type ServedProgram, serveProgram } from "./serve_program.ts";
export { openTunnels, type ProgramOptions } from "./start_program.ts";
export { spawnProblem } from "./child_program.ts";
export { findProgram, searchPath } from "./command_line.ts";
