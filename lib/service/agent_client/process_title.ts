import { home } from "../../host/home/mod.ts";
import { execute, inheritable, QUIET_ALLOCATOR } from "../../host/sys/mod.ts";

/** The agent's process title in `ps`. */
export const PROCESS_TITLE = "cell-nucleus";
/** The variable that passes the descriptor of the agent's name lock across `exec`. */
export const LOCK_VARIABLE = "CELL_NUCLEUS_LOCK";
/**
 * Marks a process that was already re-executed for its title. It prevents a loop where an emulator, for example,
 * replaces the title.
 */
const TRIED_VARIABLE = "CELL_NUCLEUS_TITLE_TRIED";

/**
 * Sets the agent's process title by re-executing `command`, so call it first. Returns only if the title is already set
 * or cannot be set.
 */
export function setProcessTitle(command: readonly string[]): void {
  const isTried = process.env[TRIED_VARIABLE] !== undefined;
  // Remove the marker, so that an agent started by this process still sets its own title.
  delete process.env[TRIED_VARIABLE];
  if (process.argv0 === PROCESS_TITLE || isTried) return;
  const env: NodeJS.ProcessEnv = { ...QUIET_ALLOCATOR, ...process.env, CELL_HOME: home(), [TRIED_VARIABLE]: "1" };
  const lock = process.env[LOCK_VARIABLE];
  try {
    // The runtime closes inherited descriptors on `exec`, and the lock must stay held.
    if (lock !== undefined) env[LOCK_VARIABLE] = String(inheritable(Number(lock)).fd);
    execute({ command, title: PROCESS_TITLE, env, ignoredSignals: [], heldSignals: [] });
  } catch {
    // Ignore the failure, because the agent also works without its process title.
  }
}
