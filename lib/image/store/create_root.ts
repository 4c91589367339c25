import { chmodSync, existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { removedAtEnd, syncFileSystem, syncPath } from "../../host/sys/mod.ts";
import { holdStore, lockPartial } from "./locks.ts";
import { pathIn } from "./paths.ts";

/** Has `fill` write the root of a manifest into an empty folder, unless the root exists. It blocks for the disk. */
export async function createRoot(
  manifest: string,
  fill: (folder: string) => Promise<void>,
  signal?: AbortSignal,
): Promise<void> {
  const root = pathIn("roots", manifest);
  const partial = `${pathIn("partial", manifest)}.root`;
  using _store = await holdStore(signal);
  using _writer = await lockPartial(partial, signal);
  if (existsSync(root)) return;
  rmSync(partial, { recursive: true, force: true });
  using _ = removedAtEnd(partial);
  mkdirSync(partial);
  chmodSync(partial, 0o755);
  await fill(partial);
  // One sync of the file system is far cheaper than one for each of many thousand files.
  syncFileSystem(partial);
  renameSync(partial, root);
  syncPath(dirname(root));
}
