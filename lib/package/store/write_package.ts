import { CellError, MIB } from "../../base/mod.ts";
import {
  duplicatesIn,
  MANIFEST_BYTES_MAX,
  MANIFEST_FILE,
  manifestText,
  PACKAGE_BYTES_MAX,
  PACKAGE_FILES_MAX,
  type PackageManifest,
  sha256Of,
  SMALL_PACKAGE,
} from "../format/mod.ts";
import { conditionsOfPackage } from "../config/mod.ts";
import { atOnce } from "./disk_steps.ts";
import { EarlierPackages } from "./earlier_packages.ts";
import { type FileContent, hashing } from "./file_content.ts";
import { KnownHashes } from "./known_hashes.ts";
import { MANY_FILES, packagePath } from "./open_package.ts";
import { PackageDraft, type StoredPackage, storedState } from "./package_draft.ts";

/**
 * Stores a package under the hash of its content. The write is atomic, even across a crash or a power cut, and
 * concurrent writers of the same package all succeed. A damaged copy is replaced. Throws RESOURCE_EXHAUSTED, and leaves
 * nothing behind, if the package is too large or the disk is full.
 */
export function writePackage(
  manifest: Omit<PackageManifest, "files">,
  files: ReadonlyMap<string, FileContent>,
): StoredPackage {
  // Each part was a package within the limits.
  if (manifest.parts === undefined) assertSize(manifest.service, files);
  collectGarbage(files);
  const whole = withHashes(manifest, files);
  let manifestBytes = encode(whole);
  if (manifestBytes.length > MANIFEST_BYTES_MAX) {
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `packing ${manifest.service}: the list of its ${files.size} files exceeds ${MANIFEST_BYTES_MAX / MIB} MiB. ` +
        "Leave out files with [cell] exclude, or platforms with [cell.cluster] where",
    );
  }
  collectGarbage(files);
  const sha256 = sha256Of(manifestBytes);
  if (atOnce(storedState(sha256)) === "whole") return { sha256, path: packagePath(sha256), isNew: false };
  using draft = new PackageDraft();
  const edited = fillDraft(draft, whole, files);
  if (edited.size > 0) manifestBytes = encode({ ...whole, files: { ...whole.files, ...Object.fromEntries(edited) } });
  draft.add(MANIFEST_FILE, manifestBytes);
  return atOnce(draft.place(sha256Of(manifestBytes)));
}

/**
 * Puts files into a draft, and shares those that an earlier package has. Returns the hashes of the source files that
 * were edited since `manifest` was made.
 */
export function fillDraft(
  draft: PackageDraft,
  manifest: PackageManifest,
  files: Iterable<[string, FileContent]>,
): Map<string, string> {
  const earlier = new EarlierPackages(manifest);
  const edited = new Map<string, string>();
  const duplicates = duplicatesIn(manifest.files);
  for (const [name, content] of files) {
    if (duplicates.has(name) || atOnce(earlier.give(name, content.length, draft))) continue;
    using file = draft.create(name);
    const hash = atOnce(hashing(content, file.write));
    if (hash !== manifest.files[name]) edited.set(name, hash);
  }
  for (const [name, original] of duplicates) draft.duplicate(name, original);
  return edited;
}

/** Returns the hash under which `writePackage` would store a package. */
export function packageHash(manifest: Omit<PackageManifest, "files">, files: ReadonlyMap<string, FileContent>): string {
  return sha256Of(encode(withHashes(manifest, files)));
}

function withHashes(
  manifest: Omit<PackageManifest, "files">,
  files: ReadonlyMap<string, FileContent>,
): PackageManifest {
  const known = new KnownHashes(manifest.service);
  const hashes = Object.fromEntries(files.entries().map(([name, content]) => [name, known.of(content)]));
  // The files of parts lie in stored packages, and would push the service's sources out of the cache.
  if (manifest.parts === undefined) known.save();
  const bytes = bytesOf(files);
  // The limits apply to each part. A package with parts already has the `largeBytes` of its largest one.
  const isLarge = manifest.parts === undefined &&
    (bytes > SMALL_PACKAGE.bytesMax || files.size > SMALL_PACKAGE.filesMax);
  return { ...manifest, ...isLarge && { largeBytes: bytes }, files: hashes };
}

function bytesOf(files: ReadonlyMap<string, FileContent>): number {
  return files.values().reduce((sum, { length }) => sum + length, 0);
}

/** Frees the garbage of a pass over many files, so that the next pass reuses its memory. */
function collectGarbage({ size }: ReadonlyMap<string, FileContent>): void {
  if (size >= MANY_FILES) Bun.gc(true);
}

function encode(manifest: PackageManifest): Uint8Array {
  return new TextEncoder().encode(manifestText(manifest, conditionsOfPackage(manifest)));
}

function assertSize(service: string, files: ReadonlyMap<string, FileContent>): void {
  const bytes = bytesOf(files);
  if (bytes <= PACKAGE_BYTES_MAX && files.size <= PACKAGE_FILES_MAX) return;
  throw new CellError(
    "RESOURCE_EXHAUSTED",
    `packing ${service}: it has ${files.size} files with ${Math.ceil(bytes / MIB)} MiB, and a package holds at most ` +
      `${PACKAGE_FILES_MAX} files with ${
        PACKAGE_BYTES_MAX / MIB
      } MiB. Keep large data outside and open it by its path.`,
  );
}
