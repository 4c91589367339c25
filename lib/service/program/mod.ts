/**
 * Serves a service that has `command`, `uses`, `[cell.http]` or `[cell.tcp]`, for a worker and for `cell run`.
 * `serve_program.ts` assigns its ports, starts the child or loads the entry, waits for the health check, and serves the
 * proxy methods beside the typed ones. With an image, a `Container` supplies the child's command, its address and the
 * way to signal it.
 *
 * **All descendants end with this process.** Each inherits a mark (`ProcessTree`). A small shell waits for this process
 * to exit, and then kills every marked process (`TreeWatcher`). The agent does the same, and waits until they are gone.
 *
 * **Rejected alternatives.**
 * - A pid namespace: it needs privileges or user namespaces, which many machines refuse.
 * - PDEATHSIG: it needs a launcher, and reaches only the child. Every process of PostgreSQL has its own session.
 * - A subreaper in front of the child: it costs a second runtime for each instance.
 * - Passing a listening socket: few programs accept one.
 */
export { type ServedProgram, serveProgram } from "./serve_program.ts";
export type { ProgramOptions } from "./program_options.ts";
export { openTunnels, type TunnelsOptions } from "./used_services.ts";
export { spawnProgram } from "./spawn_program.ts";
export { spawnProblem } from "./child_program.ts";
export { findProgram, localLaunch } from "./command_line.ts";
