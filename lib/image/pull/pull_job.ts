import { mapConcurrent } from "../../base/mod.ts";
import { type Layer, parseImageReference, type Platform, shortDigest } from "../format/mod.ts";
import { RootWriter } from "../layers/mod.ts";
import { type ImageSource, openRegistry } from "../sources/mod.ts";
import { blobPath, type BlobSource, createRoot, fetchBlob } from "../store/mod.ts";
import { failedAt } from "./failed_at.ts";
import { fetchDocuments } from "./fetch_documents.ts";
import { ProgressMeter, type PullProgress } from "./progress.ts";

/** The number of layers that are downloaded at once, as in Docker. */
const DOWNLOADS_MAX = 3;

/** The part of a pull that a child can do. */
export interface PullJob {
  /** The digest of an index, or of the manifest for this machine. */
  readonly digest: string;
  /** It names the registry, if there is one. Its tag is ignored. */
  readonly reference: string;
  /** The login for the registry: "user:password". */
  readonly credentials?: string | undefined;
  readonly platforms: readonly Platform[];
  /** Whether the layers are unpacked too. */
  readonly needsRoot: boolean;
}

/** The registry of a job; undefined for a local image. */
export function registryOf(job: PullJob): ImageSource | undefined {
  const reference = parseImageReference(job.reference);
  return reference.kind === "registry" ? openRegistry(reference, job.credentials) : undefined;
}

/** Does a job in this process. The blobs that the store lacks come from the registry. */
export async function runJob(
  job: PullJob,
  onProgress: (progress: PullProgress) => void,
  signal?: AbortSignal,
): Promise<void> {
  const origin = registryOf(job);
  const { platforms } = await fetchDocuments(job.digest, job.platforms, { origin }, signal);
  const meter = new ProgressMeter(platforms.flatMap(({ layers }) => layers), onProgress);
  for (const { manifest, layers } of platforms) {
    const fetch = (writer?: RootWriter): Promise<void> =>
      fetchLayers(writer, layers, origin ? [origin.blobs] : [], meter, signal);
    await (job.needsRoot ? createRoot(manifest.digest, (root) => fetch(new RootWriter(root)), signal) : fetch());
  }
}

/** Downloads layers or checks the stored ones, and passes each to `writer` while the later ones arrive. */
async function fetchLayers(
  writer: RootWriter | undefined,
  layers: readonly Layer[],
  sources: readonly BlobSource[],
  meter: ProgressMeter,
  cancelled: AbortSignal | undefined,
): Promise<void> {
  // The first failure ends all other work, and is the signal's reason.
  const failed = new AbortController();
  const signal = AbortSignal.any([failed.signal, cancelled ?? failed.signal]);
  const queue = layers.map((layer) => ({ layer, ended: Promise.withResolvers<void>() }));
  const downloads = mapConcurrent(queue, DOWNLOADS_MAX, async ({ layer, ended }) => {
    const onBytes = (bytes: number): void => meter.note("download", layer, bytes);
    await fetchBlob(layer, sources, { signal, onBytes }).then(() => onBytes(layer.size)).catch((error) =>
      failed.abort(error)
    );
    ended.resolve();
  });
  for (const { layer, ended } of queue) {
    await ended.promise;
    if (signal.aborted || writer === undefined) break;
    const onBytes = (bytes: number): void => {
      signal.throwIfAborted();
      meter.note("unpack", layer, bytes);
    };
    await writer.apply(blobPath(layer.digest), onBytes).then(() => onBytes(layer.size))
      .catch((error) => failed.abort(failedAt(`unpacking the layer ${shortDigest(layer.digest)}`, error)));
  }
  await downloads;
  signal.throwIfAborted();
}
