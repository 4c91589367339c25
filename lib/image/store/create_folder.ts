import { chmodSync, existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { removedAtEnd, syncFileSystem, syncPath } from "../../host/sys/mod.ts";
import { holdStore, lockPartial } from "./locks.ts";
import { pathIn } from "./paths.ts";

/** Has `fill` write a root or a base into an empty folder, unless it exists. It blocks for the disk. */
export async function createFolder(
  kind: "roots" | "bases",
  digest: string,
  fill: (folder: string) => Promise<void>,
  signal?: AbortSignal,
): Promise<void> {
  const root = pathIn(kind, digest);
  const partial = `${pathIn("partial", digest)}.root`;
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
