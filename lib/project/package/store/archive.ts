import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { CellError, KIB, toCellError } from "../../../base/mod.ts";
import { ArchiveReader, PREFIX_BYTES } from "./archive_reader.ts";
import { sha256Of } from "../format/sha256.ts";
import { MANIFEST_BYTES_MAX, PACKAGE_BYTES_MAX } from "../format/package_limits.ts";
import { MANIFEST_FILE, parseManifest } from "../format/manifest.ts";
import { inTurns, turnTaker } from "./disk_steps.ts";
import { packagePath, verification } from "./open_package.ts";
import { isStoredWhole, PackageDraft, type StoredPackage } from "./package_draft.ts";

/** The size of the chunks in which a package is read and sent. */
const CHUNK_BYTES = 64 * KIB;

/**
 * Streams a stored package to another machine: `manifest.json` and then the files in manifest order, each with a length
 * prefix. Throws NOT_FOUND for a missing package and DATA_LOSS for a damaged one, before the first byte.
 */
export async function* readArchive(sha256: string): AsyncGenerator<Uint8Array, void, void> {
  const path = packagePath(sha256);
  const { files } = await inTurns(verification(path, sha256));
  const step = turnTaker();
  // Read the files again in chunks, so that they need not stay in memory during the transfer.
  for (const name of [MANIFEST_FILE, ...Object.keys(files)]) {
    for (const chunk of part(path, name)) {
      yield chunk;
      await step();
    }
  }
}

/**
 * Stores a package from the output of `readArchive` on another machine. It is written to disk as it arrives, and
 * becomes visible only when all of it matches `sha256`. Throws INVALID_ARGUMENT on a mismatch, and RESOURCE_EXHAUSTED
 * if it is too large or the disk is full. Nothing is stored after an error.
 */
export async function storeArchive(sha256: string, archive: AsyncIterable<Uint8Array>): Promise<StoredPackage> {
  if (await isStoredWhole(sha256)) return { sha256, path: packagePath(sha256), isNew: false };
  await using reader = new ArchiveReader(archive);
  await using draft = new PackageDraft();
  const manifestBytes = await reader.whole(MANIFEST_FILE, MANIFEST_BYTES_MAX);
  if (sha256Of(manifestBytes) !== sha256) throw different(MANIFEST_FILE, `its name, ${sha256.slice(0, 16)}...`);
  const step = turnTaker();
  let roomBytes = PACKAGE_BYTES_MAX;
  for (const [name, hash] of Object.entries(filesOf(manifestBytes))) {
    const byteCount = await reader.length(name, roomBytes);
    roomBytes -= byteCount;
    const hasher = new Bun.CryptoHasher("sha256");
    using file = draft.create(name);
    for await (const chunk of reader.chunks(name, byteCount)) {
      hasher.update(chunk);
      file.write(chunk);
      await step();
    }
    if (hasher.digest("hex") !== hash) throw different(name, "what its manifest says");
    await step();
  }
  await reader.end();
  draft.add(MANIFEST_FILE, manifestBytes);
  return await inTurns(draft.place(sha256));
}

function filesOf(manifestBytes: Uint8Array): { [name: string]: string } {
  try {
    return parseManifest(new TextDecoder().decode(manifestBytes), `the received ${MANIFEST_FILE}`).files;
  } catch (error) {
    throw new CellError("INVALID_ARGUMENT", toCellError(error).message, { cause: error });
  }
}

function* part(folder: string, name: string): Generator<Uint8Array, void, void> {
  const fd = openSync(join(folder, name), "r");
  try {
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
  } finally {
    closeSync(fd);
  }
}

function different(name: string, from: string): CellError {
  return new CellError(
    "INVALID_ARGUMENT",
    `storing a package that was sent: ${name} differs from ${from}. Send it again.`,
  );
}
