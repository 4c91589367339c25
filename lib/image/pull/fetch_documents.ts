import { abbreviatedList, CellError, toCellError } from "../../base/mod.ts";
import { digestOf, type Image, type Platform, quoted, shortDigest, surveyImage } from "../format/mod.ts";
import { collectDocument, type ImageSource } from "../sources/mod.ts";
import { type BlobSource, fetchBlob, readDocument, renewBlob, storeDocument } from "../store/mod.ts";

/** The sources of an image's blobs, in the order in which they are asked. */
export interface Sources {
  readonly peers?: readonly BlobSource[];
  readonly origin: ImageSource | undefined;
  /** Whether a document may come from the store or a peer. The origin has to send all others. @default all may */
  readonly mayReuse?: ((digest: string) => boolean) | undefined;
}

/**
 * Stores an image's documents for the wanted platforms. A platform whose documents no source has is left out, because
 * mirrors and `docker save` keep the whole index of a partial copy. Throws if no platform remains.
 */
export async function fetchDocuments(
  digest: string,
  wanted: readonly Platform[],
  { peers = [], origin, mayReuse = () => true }: Sources,
  signal: AbortSignal | undefined,
): Promise<Image> {
  const asked = new Set<string>();
  const sent = new Set<string>();
  const read = (one: string): Uint8Array | undefined => sent.has(one) || mayReuse(one) ? readDocument(one) : undefined;
  let absence: unknown;
  for (;;) {
    const { platforms, documents, missing, otherPlatforms } = surveyImage(digest, read, wanted);
    const next = missing.find((document) => !asked.has(document.digest));
    if (next === undefined) {
      if (platforms.length === 0) throw absence ?? lacksPlatform(wanted, [...otherPlatforms]);
      for (const blob of [...documents, ...platforms.flatMap(({ layers }) => layers)]) renewBlob(blob.digest);
      return { digest, platforms, documents };
    }
    asked.add(next.digest);
    try {
      const source = origin?.[next.isManifest ? "manifests" : "blobs"];
      if (mayReuse(next.digest)) await fetchBlob(next, peers.concat(source ?? []), { signal });
      else await fetchAnew(next.digest, source!, signal);
      sent.add(next.digest);
    } catch (error) {
      if (toCellError(error).code !== "NOT_FOUND") throw error;
      absence = error;
    }
  }
}

async function fetchAnew(digest: string, source: BlobSource, signal = new AbortController().signal): Promise<void> {
  const name = `the document ${shortDigest(digest)}`;
  const bytes = await collectDocument(source.read(digest, 0, signal), name);
  if (digestOf(bytes) !== digest) throw new CellError("DATA_LOSS", `${source.name} has sent other bytes for ${name}`);
  await storeDocument(bytes);
}

function lacksPlatform(wanted: readonly string[], others: readonly string[]): CellError {
  const found = others.length === 0 ? "" : `, only for ${abbreviatedList(others.map(quoted))}`;
  return new CellError("FAILED_PRECONDITION", `it is not built for ${wanted.join(" or ")}${found}`);
}
