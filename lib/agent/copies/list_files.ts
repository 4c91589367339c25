import { lstatSync, type Stats } from "node:fs";
import { orElse, periodicYield, SECOND } from "../../base/mod.ts";
import { eachNameIn } from "../../data/changes/mod.ts";
import { databaseOf, PathFilter } from "../../data/watch/mod.ts";
import { joinPath, systemPath } from "../../host/sys/file_events/mod.ts";
import type { OwnedDataStatus } from "../../service/agent_api/mod.ts";

/** The number of files that a status names. */
export const LISTED_FILES_MAX = 1000;
/** A million files take this long on a fast machine. A later status would make its node look unreachable. */
export const LISTING_MS_MAX: number = 10 * SECOND;

/** The number and the size of a folder's files, and the largest ones. A database and its logs count as one file. */
export type FileSummary = Pick<OwnedDataStatus, "fileCount" | "bytes" | "files" | "isPartial">;

/** The summary of an empty folder. */
export const NO_FILES: FileSummary = { fileCount: 0, bytes: 0, files: [] };

/** Sums up the files of a copy, without excluded ones, and lists its cache folders. The service may change it meanwhile. */
export async function listFiles(
  folder: string,
  exclude: readonly string[],
): Promise<{ summary: FileSummary; caches: string[] }> {
  const filter = new PathFilter(exclude);
  const caches: string[] = [];
  const summary: FileSummary = { ...NO_FILES, files: [] };
  const keepLargest = (): void =>
    void summary.files.sort((one, other) => other.bytes - one.bytes).splice(LISTED_FILES_MAX);
  const statusOf = (path: string): Stats | undefined =>
    orElse(() => lstatSync(systemPath(joinPath(folder, path))), undefined);
  const sizeOf = (path: string): number | undefined => {
    const found = filter.ignores(path, false) ? undefined : statusOf(path);
    return found?.isFile() ? found.size : undefined;
  };
  const step = periodicYield();
  const untilMs = performance.now() + LISTING_MS_MAX;
  const visit = async (parent: string): Promise<void> => {
    const logs = new Set<string>();
    for (const name of readableNames(joinPath(folder, parent))) {
      if (name.endsWith("-wal")) logs.add(name);
      const turn = step();
      if (turn !== undefined) await turn;
    }
    for (const name of readableNames(joinPath(folder, parent))) {
      const turn = step();
      if (turn !== undefined) await turn;
      // Callers tell by the first files whether the folder has any.
      if (summary.fileCount >= LISTED_FILES_MAX && performance.now() > untilMs) return void (summary.isPartial = true);
      const path = joinPath(parent, name);
      const found = statusOf(path);
      if (found === undefined) continue;
      const isIgnored = filter.ignores(path, found.isDirectory());
      if (found.isDirectory()) {
        if (!isIgnored) filter.readTag(path, joinPath(folder, path));
        if (filter.isCache(path)) caches.push(path);
        if (!isIgnored) await visit(path);
      }
      if (isIgnored || !found.isFile()) continue;
      const database = databaseOf(path);
      if (database !== undefined && sizeOf(database) !== undefined) continue;
      const bytes = found.size + (logs.has(`${name}-wal`) ? sizeOf(`${path}-wal`) ?? 0 : 0);
      summary.fileCount++;
      summary.bytes += bytes;
      if (summary.files.push({ path: path.toWellFormed(), bytes }) === 2 * LISTED_FILES_MAX) keepLargest();
    }
  };
  await visit("");
  keepLargest();
  return { summary, caches: caches.sort() };
}

function* readableNames(folder: string): Generator<string, void, void> {
  try {
    yield* eachNameIn(folder);
  } catch {
    // The service has removed the folder, or made it unreadable.
  }
}
