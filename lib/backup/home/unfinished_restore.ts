import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { home, stateFile } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";

/** The marker file of an unfinished restore into a home without services, which has no state to roll back to. */
const MARK = "restore-unfinished";

/** Creates the marker of an unfinished restore if the home has no state yet. Returns whether it created the marker. */
export function noteRestoreBegun(): boolean {
  if (existsSync(stateFile()) || existsSync(markPath())) return false;
  replaceFile(markPath(), "");
  return true;
}

/** Removes the marker of an unfinished restore. */
export function forgetRestoreBegun(): void {
  rmSync(markPath(), { force: true });
}

/** Throws FAILED_PRECONDITION if an unfinished restore has left the home empty. Call it after `recoverRestore`. */
export function assertRestoreFinished(): void {
  if (!existsSync(markPath())) return;
  if (existsSync(stateFile())) return forgetRestoreBegun();
  throw new CellError(
    "FAILED_PRECONDITION",
    `a restore of this home was not finished. Run it again: cell restore FILE or PLACE. To begin without it, remove ${markPath()}`,
  );
}

function markPath(): string {
  return join(home(), MARK);
}
