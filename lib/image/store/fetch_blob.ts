import { rmSync, statSync } from "node:fs";
import { abridged, answerWithin, CellError, MINUTE, toCellError } from "../../base/mod.ts";
import { type Descriptor, digestOf, DOCUMENT_BYTES_MAX, shortDigest } from "../format/mod.ts";
import { hasBlob, renewBlob } from "./blobs.ts";
import { holdStore, lockPartial } from "./locks.ts";
import { PartialBlob } from "./partial_blob.ts";
import { blobPath, pathIn } from "./paths.ts";
import { assertRoom } from "./room.ts";

/** A source that sends nothing for so long has failed. It exceeds the time for which a registry may ask a client to wait. */
const SILENCE_MS_MAX = 2 * MINUTE;
/** The maximum number of transfers of one blob from one source, each of which continues the last. */
const TRANSFERS_MAX = 20;
const NAMED_FAILURES_MAX = 4;

/** A place that may have blobs: a registry, a folder or another node. It is not trusted. */
export interface BlobSource {
  /** The name in messages. */
  readonly name: string;
  /** The bytes of a blob from `offset` on. Throws NOT_FOUND if the source lacks it. */
  read(digest: string, offset: number, signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** The options of `fetchBlob`. */
export interface FetchOptions {
  readonly signal?: AbortSignal | undefined;
  /** Gets the number of the blob's bytes that have arrived so far, in earlier transfers too. */
  readonly onBytes?: (bytes: number) => void;
}

/** A blob to fetch. Only a document may lack the size. */
interface Wanted {
  readonly digest: string;
  readonly size?: number;
}

/** The number of bytes that interrupted transfers of a blob have left. The next one starts there. */
export function receivedBytes(digest: string): number {
  return statSync(pathIn("partial", digest), { throwIfNoEntry: false })?.size ?? 0;
}

/**
 * Gets a blob from the first source that delivers it intact, unless the store has it intact. Throws RESOURCE_EXHAUSTED if it
 * does not fit, and NOT_FOUND if all sources lack it. Otherwise the last failure gives the code: DATA_LOSS for wrong bytes.
 */
export async function fetchBlob(
  wanted: Wanted,
  sources: readonly BlobSource[],
  options: FetchOptions = {},
): Promise<void> {
  const path = pathIn("partial", wanted.digest);
  using _store = await holdStore(options.signal);
  using _writer = await lockPartial(path, options.signal);
  if (await keepIfIntact(wanted.digest)) return;
  await using blob = await PartialBlob.open(path);
  assertRoom(Math.max(0, (wanted.size ?? 0) - blob.size));
  const failures: CellError[] = [];
  for (const source of sources) {
    const failure = await receive(blob, wanted, source, options);
    if (failure === undefined) return await blob.moveTo(blobPath(wanted.digest));
    failures.unshift(new CellError(failure.code, `${source.name}: ${failure.message}`));
  }
  const why = abridged(failures.map(({ message }) => message), NAMED_FAILURES_MAX).join("; ") || "no source has it";
  const code = failures.find((failure) => failure.code !== "NOT_FOUND")?.code ?? "NOT_FOUND";
  throw new CellError(code, `fetching ${shortDigest(wanted.digest)}: ${why}`);
}

/** Stores a document that is in memory. */
export async function storeDocument(bytes: Uint8Array): Promise<Descriptor> {
  const descriptor = { digest: digestOf(bytes), size: bytes.length };
  await fetchBlob(descriptor, [{ name: "memory", read: (_, offset) => new Blob([bytes.slice(offset)]).stream() }]);
  return descriptor;
}

/** Whether the store has a blob with the right bytes. Removes one that the disk has damaged. */
async function keepIfIntact(digest: string): Promise<boolean> {
  if (!hasBlob(digest)) return false;
  await using stored = await PartialBlob.open(blobPath(digest));
  if (stored.digest === digest) renewBlob(digest);
  else rmSync(blobPath(digest));
  return stored.digest === digest;
}

/** Completes a blob from one source, for as long as its transfers make progress. Returns the source's failure. */
async function receive(
  blob: PartialBlob,
  wanted: Wanted,
  source: BlobSource,
  options: FetchOptions,
): Promise<CellError | undefined> {
  let hasOlderBytes = blob.size > 0;
  let failure: CellError | undefined;
  for (let transfers = 0; transfers < TRANSFERS_MAX && blob.digest !== wanted.digest; transfers++) {
    if (blob.size >= (wanted.size ?? 0)) await blob.clear();
    const start = blob.size;
    failure = await transfer(blob, wanted, source, options);
    options.signal?.throwIfAborted();
    if (failure?.code === "DATA_LOSS") {
      await blob.clear();
      // The wrong bytes may be those of an earlier source.
      if (!hasOlderBytes) break;
      hasOlderBytes = false;
    } else if (blob.size === start) break;
  }
  return blob.digest === wanted.digest ? undefined : failure;
}

/** Appends one stream of a source. Returns the source's failure, and throws that of the disk. */
async function transfer(
  blob: PartialBlob,
  wanted: Wanted,
  source: BlobSource,
  options: FetchOptions,
): Promise<CellError | undefined> {
  const sizeMax = wanted.size ?? DOCUMENT_BYTES_MAX;
  for await (const chunk of chunksOrFailure(source, wanted.digest, blob.size, options.signal)) {
    if (chunk instanceof CellError) return chunk;
    if (blob.size + chunk.length > sizeMax) return corrupt(`it has more than ${sizeMax} bytes`);
    await blob.append(chunk);
    options.onBytes?.(blob.size);
  }
  if (blob.size < (wanted.size ?? 0)) {
    return new CellError("UNAVAILABLE", `the blob ends after ${blob.size} of ${wanted.size} bytes`);
  }
  return blob.digest === wanted.digest ? undefined : corrupt(`its bytes have the digest ${shortDigest(blob.digest)}`);
}

async function* chunksOrFailure(
  source: BlobSource,
  digest: string,
  offset: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array | CellError> {
  const ended = new AbortController();
  let chunks: AsyncIterator<Uint8Array> | undefined;
  try {
    chunks = source.read(digest, offset, AbortSignal.any([ended.signal, signal ?? ended.signal]))
      [Symbol.asyncIterator]();
    for (;;) {
      signal?.throwIfAborted();
      const next = await answerWithin(chunks.next(), SILENCE_MS_MAX);
      if (next === undefined) throw new CellError("UNAVAILABLE", "it has stopped sending");
      if (next.done) return;
      yield next.value;
    }
  } catch (error) {
    yield toCellError(error, "UNAVAILABLE");
  } finally {
    ended.abort();
    // A silent source may never finish closing, and the transfer has its outcome already.
    void Promise.allSettled([chunks?.return?.()]);
  }
}

function corrupt(why: string): CellError {
  return new CellError("DATA_LOSS", `the blob is corrupt: ${why}`);
}
