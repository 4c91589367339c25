import { existsSync, readFileSync, statSync, utimesSync } from "node:fs";
import { open } from "node:fs/promises";
import { CellError, KIB, tolerating } from "../../base/mod.ts";
import { digestOf, DOCUMENT_BYTES_MAX, shortDigest } from "../format/mod.ts";
import { blobPath } from "./paths.ts";

const CHUNK_BYTES = 256 * KIB;

/** Whether the store has a blob. */
export function hasBlob(digest: string): boolean {
  return existsSync(blobPath(digest));
}

/** Makes a blob count as new for pruning, if the store has it. */
export function renewBlob(digest: string): void {
  const now = new Date();
  tolerating(["ENOENT"], () => utimesSync(blobPath(digest), now, now));
}

/** The bytes of a stored blob from `offset` on. Throws NOT_FOUND. */
export async function* readBlob(digest: string, offset = 0): AsyncGenerator<Uint8Array> {
  if (!hasBlob(digest)) throw new CellError("NOT_FOUND", `the blob ${shortDigest(digest)} is not stored`);
  yield* readRange(blobPath(digest), offset);
}

/** The bytes of a file from `start` until before `end`. The caller may keep the chunks. */
export async function* readRange(path: string, start = 0, end = Infinity): AsyncGenerator<Uint8Array> {
  await using file = await open(path);
  const stop = Math.min(end, (await file.stat()).size);
  for (let at = start; at < stop;) {
    const chunk = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, stop - at));
    const { bytesRead } = await file.read(chunk, 0, chunk.length, at);
    if (bytesRead === 0) return;
    at += bytesRead;
    yield chunk.subarray(0, bytesRead);
  }
}

/** The bytes of a stored document; undefined if it is absent, damaged or too large for a document. */
export function readDocument(digest: string): Uint8Array | undefined {
  const path = blobPath(digest);
  const bytes = tolerating(["ENOENT"], () => statSync(path).size > DOCUMENT_BYTES_MAX ? undefined : readFileSync(path));
  return bytes !== undefined && digestOf(bytes) === digest ? bytes : undefined;
}
