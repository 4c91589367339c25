import { home } from "../../host/home/mod.ts";
import { execute, inheritable, QUIET_ALLOCATOR } from "../../host/sys/mod.ts";

/** What `ps` shows the agent's process as. */
export const PROCESS_TITLE = "cell-nucleus";
/** Where a program that replaces an agent's finds the lock of its name: the number of an open file. */
export const LOCK_VARIABLE = "CELL_NUCLEUS_LOCK";
/** Tells the program that it was executed for its title. Some systems replace the title: an emulator, for instance. */
const TRIED_VARIABLE = "CELL_NUCLEUS_TITLE_TRIED";

/**
 * Gives this process the agent's title, which a program gets when it is executed: the process executes its own `command` once
 * more, before it does anything else. Returns when it has the title, and when there is none to be had.
 */
export function setProcessTitle(command: readonly string[]): void {
  const isTried = process.env[TRIED_VARIABLE] !== undefined;
  // Another agent that this process starts shall try, too.
  delete process.env[TRIED_VARIABLE];
  if (process.argv0 === PROCESS_TITLE || isTried) return;
  const env: NodeJS.ProcessEnv = { ...QUIET_ALLOCATOR, ...process.env, CELL_HOME: home(), [TRIED_VARIABLE]: "1" };
  const lock = process.env[LOCK_VARIABLE];
  try {
    // The runtime has every file that it was given closed when it is replaced, and the lock must never be free.
    if (lock !== undefined) env[LOCK_VARIABLE] = String(inheritable(Number(lock)).fd);
    execute({ command, title: PROCESS_TITLE, env, ignoredSignals: [], heldSignals: [] });
  } catch {
    // An agent without a title works as well.
  }
}
