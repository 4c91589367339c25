import { chmodSync, lstatSync, promises, readdirSync, rmSync } from "node:fs";
import { KIB, MIB, orElse } from "../../base/mod.ts";

/** Removing a tree of this size takes a few milliseconds. Each entry counts with at least `ENTRY_BYTES`. */
const SMALL_BYTES_MAX = 2 * MIB;
const ENTRY_BYTES = 8 * KIB;
const WHOLE = { recursive: true, force: true };

/** Removes a folder tree even if it contains read-only folders, as Go's module cache does. */
export function removeTree(path: string): void {
  try {
    rmSync(path, WHOLE);
  } catch {
    for (const _ of openFolders(Buffer.from(path)));
    rmSync(path, WHOLE);
  }
}

/**
 * Like `removeTree`, but lets the event loop run during the removal of a large tree. A small one is gone when the call
 * returns, so a process that exits next leaves nothing.
 */
export async function discardTree(path: string): Promise<void> {
  let bytes = 0;
  let isSmall = true;
  for (const size of openFolders(Buffer.from(path))) {
    if ((bytes += Math.max(size, ENTRY_BYTES)) <= SMALL_BYTES_MAX) continue;
    bytes = 0;
    isSmall = false;
    await new Promise(setImmediate);
  }
  return isSmall ? rmSync(path, WHOLE) : promises.rm(path, WHOLE);
}

/**
 * Makes all folders in a tree writable, without following symlinks, and yields the size of each entry. Paths are bytes,
 * because a name need not be UTF-8.
 */
function* openFolders(path: Buffer): Generator<number, void, void> {
  // A folder that stays closed makes the removal fail, which reports it.
  const entry = orElse(() => lstatSync(path, { throwIfNoEntry: false }), undefined);
  const names = entry?.isDirectory() ? orElse(() => openFolder(path, entry.mode), []) : [];
  yield entry?.size ?? 0;
  for (const name of names) yield* openFolders(Buffer.concat([path, Buffer.from("/"), name]));
}

function openFolder(path: Buffer, mode: number): Buffer[] {
  if ((mode & 0o700) !== 0o700) chmodSync(path, 0o700);
  return readdirSync(path, { encoding: "buffer" });
}
