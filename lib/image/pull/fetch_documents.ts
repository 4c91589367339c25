import { abbreviatedList, CellError, toCellError } from "../../base/mod.ts";
import { type Image, type Platform, quoted } from "../format/mod.ts";
import type { ImageSource } from "../sources/mod.ts";
import { type BlobSource, fetchBlob, renewBlob, surveyStored } from "../store/mod.ts";

/** The sources of an image's blobs, in the order in which they are asked. */
export interface Sources {
  readonly peers?: readonly BlobSource[];
  readonly origin: ImageSource | undefined;
}

/**
 * Stores an image's documents for the wanted platforms. A platform whose documents no source has is left out, because
 * mirrors and `docker save` keep the whole index of a partial copy. Throws if no platform remains.
 */
export async function fetchDocuments(
  digest: string,
  wanted: readonly Platform[],
  { peers = [], origin }: Sources,
  signal: AbortSignal | undefined,
): Promise<Image> {
  const asked = new Set<string>();
  let absence: unknown;
  for (;;) {
    const { platforms, documents, missing, otherPlatforms } = surveyStored(digest, wanted);
    const next = missing.find((document) => !asked.has(document.digest));
    if (next === undefined) {
      if (platforms.length === 0) throw absence ?? lacksPlatform(wanted, [...otherPlatforms]);
      for (const blob of [...documents, ...platforms.flatMap(({ layers }) => layers)]) renewBlob(blob.digest);
      return { digest, platforms, documents };
    }
    asked.add(next.digest);
    try {
      await fetchBlob(next, peers.concat(origin?.[next.isManifest ? "manifests" : "blobs"] ?? []), { signal });
    } catch (error) {
      if (toCellError(error).code !== "NOT_FOUND") throw error;
      absence = error;
    }
  }
}

function lacksPlatform(wanted: readonly string[], others: readonly string[]): CellError {
  const found = others.length === 0 ? "" : `, only for ${abbreviatedList(others.map(quoted))}`;
  return new CellError("FAILED_PRECONDITION", `it is not built for ${wanted.join(" or ")}${found}`);
}
