/** Keeps a program that can write to its own package from changing other packages through hard links. */
import { lstatSync } from "node:fs";
import { join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { landlockAbi } from "../../host/sys/mod.ts";
import { inTurns } from "./disk_steps.ts";
import type { Package } from "./open_package.ts";
import { forbidLinks, PackageDraft } from "./package_draft.ts";

/** The first version of Landlock that forbids truncating a file. Before it, only the file's mode does. */
const TRUNCATE_ABI = 3;
/** The number of files that are replaced together. An interrupted start keeps the batches that it has finished. */
const BATCH_FILES = 2000;

/** Whether a sandbox of this level keeps a program from writing to its package. */
export function protectsPackages(level: string | undefined): boolean {
  return level === "bubblewrap" ||
    (level === "landlock" && (process.geteuid?.() !== 0 || landlockAbi() >= TRUNCATE_ABI));
}

/**
 * Replaces a package's shared files with copies, and keeps later packages from linking to it. Throws like
 * `PackageDraft`.
 */
export async function unshareFiles({ path, manifest }: Pick<Package, "path" | "manifest">): Promise<void> {
  // No program can write to a read-only disk.
  if (tolerating(["EROFS"], () => (forbidLinks(path), true)) === undefined) return;
  const shared = Object.keys(manifest.files).filter((name) => lstatSync(join(path, name)).nlink > 1);
  while (shared.length > 0) {
    await using draft = new PackageDraft();
    await inTurns(draft.replaceWithCopies(shared.splice(0, BATCH_FILES), path));
  }
}
