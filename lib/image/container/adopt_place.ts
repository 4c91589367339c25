/** Migrates the files of a running container of Cell 0.4.0, which has them in its worker's scratch folder. */
import { closeSync, existsSync, mkdirSync, readdirSync, renameSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { changesIn, linkPlace, lockPlace, recordStart } from "./kept_files.ts";
import { readRunningContainer } from "./running_container.ts";

/**
 * Moves the changes of a ready container into a place of `keptFolder`, and locks that until the result is disposed of.
 * The mounted overlay follows the move. A second call only locks. Undefined if the container is not ready.
 */
export function adoptPlace(
  scratchFolder: string,
  keptFolder: string,
  sidecars: readonly string[],
): Disposable | undefined {
  const record = readRunningContainer(scratchFolder);
  if (record === undefined) return undefined;
  const place = join(keptFolder, basename(scratchFolder));
  const overlays = readdirSync(scratchFolder).map((name) => join(scratchFolder, name, "0")).filter(existsSync);
  for (const overlay of overlays) {
    const isProgram = record.running.view.path === join(overlay, "view");
    // Nothing tells the roots of several sidecars apart.
    if (!isProgram && sidecars.length !== 1) continue;
    const changes = changesIn(place, isProgram ? undefined : sidecars[0]);
    if (existsSync(join(changes, "upper"))) continue;
    mkdirSync(changes, { recursive: true, mode: 0o700 });
    recordStart(changes, { fromMs: statSync(overlay).mtimeMs, untilMs: record.readyAtMs });
    renameSync(join(overlay, "upper"), join(changes, "upper"));
  }
  linkPlace(scratchFolder, place);
  const lock = lockPlace(place);
  return lock === undefined ? undefined : { [Symbol.dispose]: () => closeSync(lock) };
}
