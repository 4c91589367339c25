/**
 * `cell __confine HOW COMMAND...`: restricts this process with Landlock, and then executes a worker's command in its
 * place.
 */
export { runLauncher as main } from "../../lib/host/sandbox/mod.ts";
