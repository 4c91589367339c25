import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { home, stateFile } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";

/** In a home that had no services when a restore began. Such a home has no old state to go back to. */
const MARK = "restore-unfinished";

/** Notes that a restore begins, if the home would be empty without it. Returns whether the note is new. */
export function noteRestoreBegun(): boolean {
  if (existsSync(stateFile()) || existsSync(markPath())) return false;
  replaceFile(markPath(), "");
  return true;
}

/** Takes the note back. */
export function forgetRestoreBegun(): void {
  rmSync(markPath(), { force: true });
}

/** Throws FAILED_PRECONDITION if the agent would begin an empty home in the place of a backup. Call it after `recoverRestore`. */
export function assertRestoreFinished(): void {
  if (!existsSync(markPath())) return;
  if (existsSync(stateFile())) return forgetRestoreBegun();
  throw new CellError(
    "FAILED_PRECONDITION",
    `a restore of this home was not finished. Run it again: cell restore FILE. To begin without it, remove ${markPath()}`,
  );
}

function markPath(): string {
  return join(home(), MARK);
}
