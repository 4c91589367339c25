import { CellError, tolerating } from "../../base/mod.ts";
import { isStoredWhole, packageFiles, storedSourceFile } from "../../package/mod.ts";
import { assertSigned, bytesIfThere, signedSources } from "../authors/mod.ts";
import { type PackageSource, sourceBytes, sourceOfBytes, sourceTree } from "../build/mod.ts";
import { type History, type PublishedRelease, releasesByService } from "../core/mod.ts";
import { GIT_FILES_BYTES_MAX, type GitFiles } from "../git/mod.ts";
import { type GitMirror, packageRef } from "./git_mirror.ts";

/** Returns the total size of a commit's files. The limit for a push is `GIT_FILES_BYTES_MAX`. */
export function treeBytes(files: GitFiles): number {
  return files.values().reduce((sum, { length }) => sum + length, 0);
}

/** Returns the releases whose package a mirror lacks, except withdrawn ones. */
export function missingReleases(history: History, refs: ReadonlySet<string>): PublishedRelease[] {
  return [...releasesByService(history).values()].flat()
    .filter((release) => release.withdrawal === undefined && !refs.has(packageRef("package", release.package)));
}

/**
 * Returns a release's source and package by ref, from this machine or else from `mirrors`. Parts too large for git are
 * omitted. Undefined if the package is not found.
 */
export async function findSnapshots(
  release: PublishedRelease,
  mirrors: readonly GitMirror[],
): Promise<Map<string, GitFiles> | undefined> {
  const { package: sha256 } = release;
  if (!await storePackage(sha256, mirrors)) return undefined;
  const source = await findSource(release, mirrors);
  // The package is pushed last, because a mirror that has it is assumed to have the source too.
  const snapshots = new Map<string, GitFiles>(source && [[packageRef("source", sha256), sourceTree(source)]]);
  snapshots.set(packageRef("package", sha256), packageFiles(sha256));
  return new Map([...snapshots].filter(([, files]) => treeBytes(files) <= GIT_FILES_BYTES_MAX));
}

async function storePackage(sha256: string, mirrors: readonly GitMirror[]): Promise<boolean> {
  if (await isStoredWhole(sha256)) return true;
  for (const mirror of mirrors) if (await mirror.fetchPackage(sha256).catch(() => false)) return true;
  return false;
}

async function findSource(
  release: PublishedRelease,
  mirrors: readonly GitMirror[],
): Promise<PackageSource | undefined> {
  const signed = (bytes: Uint8Array | undefined): PackageSource | undefined =>
    bytes && tolerating(CellError, () => {
      assertSigned(bytes, signedSources(release));
      return sourceOfBytes(bytes);
    });
  let source = signed(bytesIfThere(storedSourceFile(release.package)));
  for (const mirror of mirrors) {
    source ??= signed(
      await mirror.fetchSource(release.package).then((one) => one && sourceBytes(one), () => undefined),
    );
  }
  return source;
}
