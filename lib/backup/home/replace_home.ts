import { lstatSync, mkdirSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { removeTreeSync } from "../../data/changes/mod.ts";
import { home } from "../../host/home/mod.ts";
import { syncPath } from "../../host/sys/mod.ts";
import { storesIn } from "./contents/store_list.ts";

/** The folder that exists in the home while a restore replaces files. */
const PENDING = "restoring";
/** The subfolders of `PENDING`: the new files before the commit, the same files after it, and the replaced files. */
const NEW = "new";
const DECIDED = "decided";
const OLD = "old";

/** How a restore that was interrupted ended. */
export interface RestoreOutcome {
  readonly outcome: "undone" | "finished";
  /** Where the replaced files are now; undefined where there are none. */
  readonly replaced: string | undefined;
}

/**
 * Creates two subfolders of `folder`, for the restored files and for the files that they replace. Returns the first.
 */
export function stageIn(folder: string): string {
  for (const name of [NEW, OLD]) mkdirSync(join(folder, name), { mode: 0o700 });
  return join(folder, NEW);
}

/**
 * Replaces the home's stores with the files staged by `stageIn`. After a crash between two steps, `recoverRestore`
 * completes the restore or rolls it back. The caller must hold the agent's name lock.
 */
export function* replaceHome(folder: string): Generator<void, RestoreOutcome, void> {
  const pending = join(home(), PENDING);
  renameSync(folder, pending);
  yield;
  try {
    const names = storesIn(readdirSync(join(pending, NEW))).flatMap((store) => store.names);
    for (const name of names.filter((one) => isThere(join(home(), one)))) {
      renameSync(join(home(), name), join(pending, OLD, name));
      yield;
    }
    for (const path of [join(pending, NEW), join(pending, OLD), home()]) syncPath(path);
    renameSync(join(pending, NEW), join(pending, DECIDED));
    syncPath(pending);
  } catch (error) {
    yield* recoverySteps();
    throw error;
  }
  yield;
  return (yield* recoverySteps())!;
}

/**
 * Completes or rolls back an interrupted restore; returns undefined if there is none. The caller must hold the agent's
 * name lock.
 */
export function recoverRestore(): RestoreOutcome | undefined {
  return runToEnd(recoverySteps());
}

/** Runs all steps of `replaceHome` or of its recovery, and returns their result. */
export function runToEnd<Result>(steps: Generator<void, Result, void>): Result {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

/**
 * Throws FAILED_PRECONDITION if a restore is running or was interrupted, so that the home mixes old and restored files.
 */
export function assertNoPendingRestore(): void {
  if (!isThere(join(home(), PENDING))) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    "a restore was interrupted, or is still running. cell up cleans up after an interrupted restore",
  );
}

function* recoverySteps(): Generator<void, RestoreOutcome | undefined, void> {
  const pending = join(home(), PENDING);
  if (!isThere(pending)) return undefined;
  const isDecided = !isThere(join(pending, NEW));
  yield* moveIn(join(pending, isDecided ? DECIDED : OLD));
  syncPath(home());
  const old = join(pending, OLD);
  let replaced: string | undefined;
  if (isDecided && isThere(old) && readdirSync(old).length > 0) {
    replaced = join(home(), `replaced-${new Date().toISOString().slice(0, 23).replaceAll(":", "-")}`);
    renameSync(old, replaced);
    yield;
  }
  // The restored data may have folders without write permission.
  removeTreeSync(pending);
  return { outcome: isDecided ? "finished" : "undone", replaced };
}

/**
 * Moves the entries of `folder` into the home, replacing files and empty folders that a command has created meanwhile.
 */
function* moveIn(folder: string): Generator<void, void, void> {
  for (const name of isThere(folder) ? readdirSync(folder) : []) {
    renameSync(join(folder, name), join(home(), name));
    yield;
  }
}

function isThere(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}
