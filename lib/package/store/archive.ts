import { fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { CellError, KIB, orThrow, periodicYield } from "../../base/mod.ts";
import { transferGarbage } from "../../net/mod.ts";
import { ArchiveReader, PREFIX_BYTES } from "./archive_reader.ts";
import {
  duplicatesIn,
  MANIFEST_BYTES_MAX,
  MANIFEST_FILE,
  PACKAGE_BYTES_MAX,
  type PackageManifest,
  parseManifest,
  sha256Of,
  SMALL_PACKAGE,
} from "../format/mod.ts";
import { type DiskSteps, inTurns } from "./disk_steps.ts";
import { BasePackage, EarlierPackages } from "./earlier_packages.ts";
import { assertSmall } from "./package_file_contents.ts";
import { noteParsed, packageManifest, packagePath, verification } from "./open_package.ts";
import { isStoredWhole, PackageDraft, type StoredPackage } from "./package_draft.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import { isShortOfRoom } from "./prune_packages.ts";

/** Each file leaves its hasher, buffers and promises behind, however small it is. */
const GARBAGE_BYTES_PER_FILE = 4 * KIB;
/** The size of the chunks in which a package is read and sent. */
const CHUNK_BYTES = 64 * KIB;

/** The hash of each file of a package, by its name. */
type FileHashes = PackageManifest["files"];

/**
 * Streams a stored package to another machine: `manifest.json` and then the files in manifest order, each with a length
 * prefix. It leaves out duplicates, and the files that are unchanged since `baseFiles`, which the receiver has.
 * Throws NOT_FOUND for a missing package and DATA_LOSS for a damaged one, before the first byte. Only the receiver
 * finds the damage of a package with `largeBytes`, because it would give up while a board hashes that much.
 */
export async function* readArchive(sha256: string, baseFiles: FileHashes = {}): AsyncGenerator<Uint8Array, void, void> {
  const path = packagePath(sha256);
  const { files, largeBytes } = packageManifest(sha256);
  const duplicates = duplicatesIn(files);
  const names = Object.keys(files).filter((name) => files[name] !== baseFiles[name] && !duplicates.has(name));
  if (largeBytes === undefined) await inTurns(verification(path, sha256, names));
  const step = periodicYield();
  // Read the files again in chunks, so that they need not stay in memory during the transfer.
  for (const name of [MANIFEST_FILE, ...names]) {
    for (const chunk of part(path, name)) {
      yield chunk;
      transferGarbage.count(chunk.length);
      await step();
    }
  }
}

/** The options of `storeArchive`, which explains them. */
interface StoreOptions {
  readonly trustsBase?: boolean;
  readonly isOfRegistry?: boolean;
  readonly makeRoom?: (() => Promise<void>) | undefined;
}

/**
 * Stores a package from the output of `readArchive` on another machine. It is written to disk as it arrives, and
 * becomes visible only when all of it matches `sha256`. Throws INVALID_ARGUMENT on a mismatch, and RESOURCE_EXHAUSTED
 * if it is too large or the disk is full. Nothing is stored after an error.
 *
 * `base` is the package whose files `readArchive` was given. The new package takes the unchanged files from it. Throws
 * NOT_FOUND or DATA_LOSS if `base` is missing or damaged. Files that were sent although an earlier package has them are
 * shared too.
 *
 * With `trustsBase`, the files of a large `base` are hashed only if their times show a write. The caller must verify the
 * package and fetch it again if a worker fails, because a failing disk changes no times. With `isOfRegistry`, only a
 * small package is accepted. `makeRoom` is called if the manifest shows a large package that may not fit.
 */
export async function storeArchive(
  sha256: string,
  archive: AsyncIterable<Uint8Array>,
  base?: string,
  { trustsBase = false, isOfRegistry = false, makeRoom }: StoreOptions = {},
): Promise<StoredPackage> {
  if (await isStoredWhole(sha256)) return { sha256, path: packagePath(sha256), isNew: false };
  await using reader = new ArchiveReader(archive);
  await using draft = new PackageDraft();
  const manifestBytesMax = isOfRegistry ? SMALL_PACKAGE.manifestBytesMax : MANIFEST_BYTES_MAX;
  const manifestBytes = await reader.whole(MANIFEST_FILE, manifestBytesMax);
  if (sha256Of(manifestBytes) !== sha256) throw different(MANIFEST_FILE, `its name, ${sha256.slice(0, 16)}...`);
  const manifest = receivedManifest(manifestBytes);
  if (isOfRegistry) assertSmall(manifest);
  const omitted = base === undefined ? undefined : new BasePackage(base, manifest, { trustsBase });
  const earlier = new EarlierPackages(manifest);
  const duplicates = duplicatesIn(manifest.files);
  const names = Object.keys(manifest.files).filter((name) => !duplicates.has(name));
  if (manifest.largeBytes !== undefined && isShortOfRoom({ bytes: manifest.largeBytes, files: names.length })) {
    await makeRoom?.();
  }
  const step = periodicYield();
  const partBytesMax = manifest.largeBytes === undefined ? SMALL_PACKAGE.bytesMax : PACKAGE_BYTES_MAX;
  let roomBytes = partBytesMax * (manifest.parts?.length ?? 1);
  if (omitted !== undefined) roomBytes -= await inTurns(takeOmitted(names, omitted, draft, roomBytes));
  for (const name of names.filter((name) => !omitted?.has(name))) {
    await step();
    const byteCount = await reader.length(name, roomBytes);
    roomBytes -= byteCount;
    transferGarbage.count(GARBAGE_BYTES_PER_FILE);
    const hasher = new Bun.CryptoHasher("sha256");
    const isShared = await inTurns(earlier.give(name, byteCount, draft));
    using file = isShared ? undefined : draft.create(name);
    for await (const chunk of reader.chunks(name, byteCount)) {
      transferGarbage.count(chunk.length);
      hasher.update(chunk);
      file?.write(chunk);
      await step();
    }
    if (hasher.digest("hex") !== manifest.files[name]) throw different(name, "what its manifest says");
  }
  await reader.end();
  for (const [name, original] of duplicates) {
    draft.duplicate(name, original);
    await step();
  }
  draft.add(MANIFEST_FILE, manifestBytes);
  noteParsed(packagePath(sha256), sha256, manifest);
  return await inTurns(draft.place(sha256));
}

/** Gives the draft the files that the sender has left out, and returns their size in bytes. */
function* takeOmitted(
  names: readonly string[],
  base: BasePackage,
  draft: PackageDraft,
  bytesMax: number,
): DiskSteps<number> {
  let totalBytes = 0;
  for (const name of names.filter((name) => base.has(name))) {
    const byteCount = yield* base.give(name, draft);
    if (byteCount === undefined) {
      throw new CellError("DATA_LOSS", `storing a package that was sent: ${name} is damaged in the earlier package`);
    }
    totalBytes += byteCount;
    if (totalBytes > bytesMax) throw tooLarge(name, bytesMax);
    yield;
  }
  return totalBytes;
}

function receivedManifest(manifestBytes: Uint8Array): PackageManifest {
  const parse = () => parseManifest(new TextDecoder().decode(manifestBytes), `the received ${MANIFEST_FILE}`);
  return orThrow(parse, (cause) => new CellError("INVALID_ARGUMENT", cause.message, { cause }));
}

function* part(folder: string, name: string): Generator<Uint8Array, void, void> {
  const fd = openSync(join(folder, name), "r");
  using _ = ownedFile(fd);
  const byteCount = fstatSync(fd).size;
  const prefix = new Uint8Array(PREFIX_BYTES);
  new DataView(prefix.buffer).setUint32(0, byteCount);
  yield prefix;
  for (let sent = 0; sent < byteCount;) {
    const chunk = new Uint8Array(Math.min(CHUNK_BYTES, byteCount - sent));
    const count = readSync(fd, chunk, 0, chunk.length, sent);
    if (count === 0) {
      throw new CellError("DATA_LOSS", `sending the package ${folder}: ${name} became shorter meanwhile`);
    }
    sent += count;
    yield chunk.subarray(0, count);
  }
}

function tooLarge(name: string, bytesMax: number): CellError {
  return new CellError(
    "RESOURCE_EXHAUSTED",
    `storing a package that was sent: with ${name} it has more than ${bytesMax} bytes`,
  );
}

function different(name: string, from: string): CellError {
  return new CellError(
    "INVALID_ARGUMENT",
    `storing a package that was sent: ${name} differs from ${from}. Send it again.`,
  );
}
