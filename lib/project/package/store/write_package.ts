import { CellError, MIB } from "../../../base/mod.ts";
import { sha256Of } from "../format/sha256.ts";
import { PACKAGE_BYTES_MAX, PACKAGE_FILES_MAX } from "../format/package_limits.ts";
import { MANIFEST_FILE, manifestText, type PackageManifest } from "../format/manifest.ts";
import { atOnce } from "./disk_steps.ts";
import { packagePath } from "./open_package.ts";
import { PackageDraft, type StoredPackage, storedState } from "./package_draft.ts";

/**
 * Stores a package under the hash of its content. The write is atomic, even across a crash or a power cut, and
 * concurrent writers of the same package all succeed. A damaged copy is replaced. Throws RESOURCE_EXHAUSTED, and leaves
 * nothing behind, if the package is too large or the disk is full.
 */
export function writePackage(
  manifest: Omit<PackageManifest, "files">,
  files: ReadonlyMap<string, Uint8Array>,
): StoredPackage {
  assertSize(manifest.service, files);
  const manifestBytes = encodeManifest(manifest, files);
  const sha256 = sha256Of(manifestBytes);
  if (atOnce(storedState(sha256)) === "whole") return { sha256, path: packagePath(sha256), isNew: false };
  using draft = new PackageDraft();
  for (const [name, bytes] of files) draft.add(name, bytes);
  draft.add(MANIFEST_FILE, manifestBytes);
  return atOnce(draft.place(sha256));
}

/** Returns the hash under which `writePackage` would store a package. */
export function packageHash(manifest: Omit<PackageManifest, "files">, files: ReadonlyMap<string, Uint8Array>): string {
  return sha256Of(encodeManifest(manifest, files));
}

function encodeManifest(manifest: Omit<PackageManifest, "files">, files: ReadonlyMap<string, Uint8Array>): Uint8Array {
  const hashes = Object.fromEntries([...files].map(([name, bytes]) => [name, sha256Of(bytes)]));
  return new TextEncoder().encode(manifestText({ ...manifest, files: hashes }));
}

function assertSize(service: string, files: ReadonlyMap<string, Uint8Array>): void {
  let bytes = 0;
  for (const content of files.values()) bytes += content.length;
  if (bytes <= PACKAGE_BYTES_MAX && files.size <= PACKAGE_FILES_MAX) return;
  throw new CellError(
    "RESOURCE_EXHAUSTED",
    `packing ${service}: it has ${files.size} files with ${Math.ceil(bytes / MIB)} MiB, and a package holds at most ` +
      `${PACKAGE_FILES_MAX} files with ${
        PACKAGE_BYTES_MAX / MIB
      } MiB. Keep large data outside and open it by its path.`,
  );
}
