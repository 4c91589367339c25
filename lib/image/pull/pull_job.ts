import { mapConcurrent } from "../../base/mod.ts";
import { type Layer, parseImageReference, type Platform, shortDigest } from "../format/mod.ts";
import { RootWriter } from "../layers/mod.ts";
import { type ImageSource, openRegistry } from "../sources/mod.ts";
import {
  baseLength,
  blobPath,
  type BlobSource,
  createFolder,
  fetchBlob,
  saveBase,
  startFromBase,
} from "../store/mod.ts";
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
  /** For confined code: the result of `closedNetworks`. Only servers on the internet are asked then. */
  readonly closed?: readonly string[] | undefined;
  readonly platforms: readonly Platform[];
  /** Whether the layers are unpacked too. */
  readonly needsRoot: boolean;
}

/** The registry of a job; undefined for a local image. */
export function registryOf(job: PullJob): ImageSource | undefined {
  const reference = parseImageReference(job.reference);
  return reference.kind === "registry" ? openRegistry(reference, job.credentials, job.closed) : undefined;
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
    const fetch = (root?: string): Promise<void> =>
      fetchLayers(root, layers, origin ? [origin.blobs] : [], meter, signal);
    await (job.needsRoot ? createFolder("roots", manifest.digest, fetch, signal) : fetch());
  }
}

/** Downloads layers or checks the stored ones, and applies each to the empty folder `root` while the later ones arrive. */
async function fetchLayers(
  root: string | undefined,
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
  if (root !== undefined) await unpack(root, queue, meter, signal).catch((error) => failed.abort(error));
  await downloads;
  signal.throwIfAborted();
}

/** Applies each layer when its download has ended, except those of a base. */
async function unpack(
  root: string,
  queue: readonly { layer: Layer; ended: PromiseWithResolvers<void> }[],
  meter: ProgressMeter,
  signal: AbortSignal,
): Promise<void> {
  const layers = queue.map(({ layer }) => layer);
  const [present, saved] = [startFromBase(layers, root), baseLength(layers)];
  const writer = new RootWriter(root);
  for (const [index, { layer, ended }] of queue.entries()) {
    const onBytes = (bytes: number): void => {
      signal.throwIfAborted();
      meter.note("unpack", layer, bytes);
    };
    if (index >= present) {
      await ended.promise;
      signal.throwIfAborted();
      await writer.apply(blobPath(layer.digest), onBytes).catch((error) => {
        throw failedAt(`unpacking the layer ${shortDigest(layer.digest)}`, error);
      });
      if (index + 1 === saved) await saveBase(layers.slice(0, saved), root, signal);
    }
    onBytes(layer.size);
  }
}
