import { assert, toCellError } from "../../base/mod.ts";
import { type Image, parseImageReference, type PlatformImage, PLATFORMS } from "../format/mod.ts";
import { openLocalImage, openRegistry } from "../sources/mod.ts";
import { assertRoom, type BlobSource, fetchBlob, hasBlob, holdStore } from "../store/mod.ts";
import { failedAt } from "./failed_at.ts";
import { fetchDocuments, type Sources } from "./fetch_documents.ts";
import { missingBytes } from "./needed_room.ts";

/** The options of `resolveImage`. */
export interface ResolveOptions {
  /** The folder at which the path of a local image starts. */
  readonly folder: string;
  /** The login for the registry: "user:password". */
  readonly credentials?: string | undefined;
  /** See `PullJob.closed`. */
  readonly closed?: readonly string[] | undefined;
  /** The other nodes, which are asked first for the documents of an image that is named by its digest. @default [] */
  readonly peers?: readonly BlobSource[];
  /** See `Sources.mayReuse`. */
  readonly mayReuse?: Sources["mayReuse"];
  readonly signal?: AbortSignal | undefined;
}

/**
 * Asks which image a reference names now, and stores its documents. Of a local image it stores the layers too, as no node
 * could get them later. Throws UNAUTHENTICATED if the registry wants a login or another one.
 */
export async function resolveImage(text: string, options: ResolveOptions): Promise<Image> {
  const { folder, credentials, closed, peers = [], mayReuse, signal } = options;
  const reference = parseImageReference(text);
  assert(reference.kind !== "dockerfile", "a Dockerfile is built, not resolved");
  try {
    using _store = await holdStore(signal);
    const origin = reference.kind === "registry"
      ? openRegistry(reference, credentials, closed)
      : await openLocalImage(reference, folder);
    // A registry may have deleted an image since its tag has moved.
    const sources = { origin, ...reference.kind === "registry" && reference.digest !== undefined && { peers } };
    const image = await fetchDocuments(await origin.resolve(signal), PLATFORMS, { ...sources, mayReuse }, signal);
    return reference.kind === "registry"
      ? image
      : { ...image, platforms: await importLayers(image, origin.blobs, signal) };
  } catch (error) {
    signal?.throwIfAborted();
    throw failedAt(`reading the image ${text}`, error);
  }
}

/** Returns the platforms whose layers the source has, and throws if there is none. */
async function importLayers(
  image: Image,
  source: BlobSource,
  signal: AbortSignal | undefined,
): Promise<PlatformImage[]> {
  const complete = new Set(image.platforms);
  for (const platform of image.platforms) {
    const absent = platform.layers.filter(({ digest }) => !hasBlob(digest));
    if (absent.length > 0) assertRoom(missingBytes(absent));
    try {
      for (const layer of absent) await fetchBlob(layer, [source], { signal });
    } catch (error) {
      complete.delete(platform);
      if (toCellError(error).code !== "NOT_FOUND" || complete.size === 0) throw error;
    }
  }
  return [...complete];
}
