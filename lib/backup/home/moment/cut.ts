import { mkdirSync, rmSync, statfsSync, statSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError, formatSize, nameList, succeeds, sum } from "../../../base/mod.ts";
import { replayFrames } from "../../../data/backup/mod.ts";
import { CHANGE_FORMAT, removeTreeSync, statusOf } from "../../../data/changes/mod.ts";
import { databaseOf, SIDE_SUFFIXES } from "../../../data/watch/mod.ts";
import { cacheDirectory, home } from "../../../host/home/mod.ts";
import { folderOf, joinPath } from "../../../host/sys/file_events/mod.ts";
import type { AgentClient } from "../../../service/agent_client/mod.ts";
import { StagingFolder } from "../staging_folder.ts";
import { type FolderListing, listFolder } from "./folder_listing.ts";

/** A temporary copy of a service's files as of one moment. */
export interface Cut {
  /** A folder that is laid out like a home. */
  readonly root: string;
  /** The paths in the service's own folder that no cut has, because they are excluded from its copies. */
  readonly excluded: readonly string[];
}

/** The arguments of `takeCut`. */
export interface CutRequest {
  readonly service: string;
  /** The agent that owns the service's data. */
  readonly owner: Pick<AgentClient, "pullDataAs">;
  /** Whether that is this node's agent. */
  readonly isOwn: boolean;
  /** The patterns of `[cell.data] exclude`. */
  readonly exclude: readonly string[];
  /** The backup that is being written. */
  readonly file: string;
  /** The room that the rest of the backup will take on the disk of `file`. */
  readonly reservedBytes: number;
}

/** Pulls a service's files from their owner, and leaves their removal to `cleanup`. Throws if that gives no whole cut. */
export async function takeCut(request: CutRequest, cleanup: AsyncDisposableStack): Promise<Cut> {
  const { service, owner, isOwn, exclude } = request;
  const live = join(home(), "data", service);
  const before = listFolder(live, exclude);
  await using parts = new AsyncDisposableStack();
  const root = join(parts.use(await stagingFor(request, before)).path, "cut");
  // The service may have folders without write permission, which the staging folder could not remove.
  parts.defer(() => removeTreeSync(root));
  const folder = join(root, "data", service);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  await replayFrames(owner.pullDataAs(service, CHANGE_FORMAT), folder);
  const after = listFolder(live, exclude);
  const missing = isOwn ? lastingFiles(before, after).filter((path) => !isInCut(folder, path)) : [];
  if (missing.length > 0) {
    throw new CellError("DATA_LOSS", `the agent cannot copy ${nameList(missing).toWellFormed()}`);
  }
  // An excluded database is saved with its present logs, so the cut must not bring others.
  for (const path of after.excluded.filter((one) => statusOf(joinPath(live, one))?.isFile())) {
    for (const suffix of SIDE_SUFFIXES) removeTreeSync(joinPath(folder, path + suffix));
  }
  cleanup.use(parts.move());
  return { root, excluded: after.excluded.filter((path) => mayAdd(folder, path)) };
}

/** Returns the files that were there all the time. Each moment has them, so a cut without one of them is not whole. */
function lastingFiles(before: FolderListing, after: FolderListing): string[] {
  const lasting = [...after.files].filter(([path, { identity }]) => before.files.get(path)?.identity === identity);
  return lasting.map(([path]) => path);
}

/** Whether the cut has a path. It has the logs of a SQLite database within the database. */
function isInCut(folder: string, path: string): boolean {
  return [path, databaseOf(path) ?? path].some((one) => statusOf(joinPath(folder, one)) !== undefined);
}

/** Whether an excluded path fits into the cut. A later log would corrupt the cut's database. */
function mayAdd(folder: string, path: string): boolean {
  return !isInCut(folder, path) && statusOf(joinPath(folder, folderOf(path)))?.isDirectory() === true;
}

/** Creates a folder for the cut, beside the backup or else in the home. Throws RESOURCE_EXHAUSTED. */
async function stagingFor({ file, reservedBytes }: CutRequest, { files }: FolderListing): Promise<StagingFolder> {
  const sizes = [...files.values()].map(({ bytes }) => bytes);
  // Each file is removed from the cut once it is in the backup, so only one exists twice.
  const neededBytes = sum(sizes) + sizes.reduce((largest, size) => Math.max(largest, size), 0);
  for (const place of [() => file, () => join(cacheDirectory(), "backup")]) {
    // `cacheDirectory` creates its folder, and the home may be read-only.
    const staging = await StagingFolder.beside(place());
    const { bavail, bsize } = statfsSync(staging.path);
    const sharesDisk = statSync(staging.path).dev === statSync(dirname(file)).dev;
    const freeBytes = bavail * bsize - (sharesDisk ? reservedBytes : 0);
    if (freeBytes >= neededBytes && keepsNames(join(staging.path, "cut"))) return staging;
    await staging[Symbol.asyncDispose]();
  }
  throw new CellError("RESOURCE_EXHAUSTED", `no disk has ${formatSize(neededBytes)} free for a temporary copy`);
}

/** Whether a disk can hold a service's files. A USB stick may have no links, and take "a" and "A" for one file. */
function keepsNames(probe: string): boolean {
  const isAble = succeeds(() => {
    mkdirSync(join(probe, "a:"), { recursive: true });
    symlinkSync("a:", join(probe, "A:"));
  });
  rmSync(probe, { recursive: true, force: true });
  return isAble;
}
