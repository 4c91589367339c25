import { lstat, readdir } from "node:fs/promises";
import { errorCode } from "../../base/mod.ts";

const BLOCK_BYTES = 512;
/** Programs change their files during the walk, and may close them to the agent. */
const CHANGED: readonly (string | undefined)[] = ["ENOENT", "ENOTDIR", "ELOOP", "EACCES", "ENAMETOOLONG"];

/** The room that a folder takes on one disk. */
export interface FolderSize {
  bytes: number;
  inodes: number;
  /** Whether the folder, or one in it, lies on another disk. Those are not counted. */
  hasOtherDisk: boolean;
}

/**
 * Measures a folder like `du -x`: it follows no links, and counts a file with several names once. It makes one system
 * call at a time, so a disk that hangs occupies only one of the runtime's threads.
 */
export async function measureFolder(folder: string, device: number): Promise<FolderSize> {
  const size = { bytes: 0, inodes: 0, hasOtherDisk: false };
  const linked = new Set<number>();
  // Paths are bytes, because a name need not be UTF-8.
  const visit = async (path: Buffer): Promise<void> => {
    const entry = await lstat(path).catch(unlessChanged);
    if (entry === undefined || linked.has(entry.ino)) return;
    if (entry.isDirectory() && entry.dev !== device) return void (size.hasOtherDisk = true);
    if (entry.isFile() && entry.nlink > 1) linked.add(entry.ino);
    size.bytes += entry.blocks * BLOCK_BYTES;
    size.inodes++;
    const names = entry.isDirectory() ? await readdir(path, "buffer").catch(unlessChanged) : undefined;
    for (const name of names ?? []) await visit(Buffer.concat([path, Buffer.from("/"), name]));
  };
  await visit(Buffer.from(folder));
  return size;
}

/** Rethrows an error of the file system, unless a program may have caused it by changing its files. */
export function unlessChanged(error: unknown): undefined {
  if (!CHANGED.includes(errorCode(error))) throw error;
}
