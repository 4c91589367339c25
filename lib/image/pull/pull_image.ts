import { assert, CellError } from "../../base/mod.ts";
import { platformOf } from "../format/mod.ts";
import {
  assertRoom,
  type BlobSource,
  fetchBlob,
  hasBlob,
  holdStore,
  renewBlob,
  surveyStored,
  type UnpackedImage,
  unpackedImage,
} from "../store/mod.ts";
import { failedAt } from "./failed_at.ts";
import { fetchDocuments } from "./fetch_documents.ts";
import { missingBytes, neededBytes } from "./needed_room.ts";
import { ProgressMeter, type PullProgress } from "./progress.ts";
import { runJobInChild } from "./pull_child.ts";
import { type PullJob, registryOf, runJob } from "./pull_job.ts";

/** The options of `pullImage`. */
export interface PullOptions extends Pick<PullJob, "digest" | "reference" | "credentials" | "closed"> {
  /** The sources to ask before the registry. @default none */
  readonly peers?: readonly BlobSource[];
  /** The command `cell __image`. Without it this process unpacks, which blocks its event loop. */
  readonly command?: readonly string[];
  readonly onProgress?: (progress: PullProgress) => void;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Makes an image ready to run on this machine. Several calls and processes may pull at once, and a call continues the
 * downloads of an interrupted one. Throws like `fetchBlob`, and INVALID_ARGUMENT for a malformed image.
 */
export async function pullImage(options: PullOptions): Promise<UnpackedImage> {
  if (process.platform !== "linux") throw new CellError("FAILED_PRECONDITION", "images run only on Linux");
  // An image that is here already has to outlast pruning too, until its release names it.
  for (const { digest } of surveyStored(options.digest, [platformOf()]).documents) renewBlob(digest);
  if (unpackedImage(options.digest) === undefined) {
    await pull({ ...options, platforms: [platformOf()], needsRoot: true });
  }
  const image = unpackedImage(options.digest);
  assert(image !== undefined, "a pulled image is unpacked");
  return image;
}

/** Like `pullImage`, but only stores the blobs, for those of `platforms` whose documents a source has. */
export function downloadImage(options: PullOptions & Pick<PullJob, "platforms">): Promise<void> {
  return pull({ ...options, needsRoot: false });
}

async function pull(
  { peers = [], command, onProgress = () => {}, signal, ...job }: PullOptions & PullJob,
): Promise<void> {
  try {
    using _store = await holdStore(signal);
    const origin = registryOf(job);
    const { platforms } = await fetchDocuments(job.digest, job.platforms, { peers, origin }, signal);
    const layers = platforms.flatMap((platform) => platform.layers);
    const isDone = (): boolean => !job.needsRoot && layers.every(({ digest }) => hasBlob(digest));
    if (isDone()) return;
    assertRoom(job.needsRoot ? neededBytes(layers) : missingBytes(layers));
    const meter = new ProgressMeter(layers, onProgress);
    for (const layer of layers) {
      if (peers.length === 0 || hasBlob(layer.digest)) continue;
      await fetchBlob(layer, peers, { signal, onBytes: (bytes) => meter.note("download", layer, bytes) }).catch(
        (error) => {
          // Otherwise the registry continues where the peers have ended.
          if (origin === undefined || signal?.aborted) throw error;
        },
      );
    }
    if (isDone()) return;
    await (command === undefined ? runJob(job, onProgress, signal) : runJobInChild(command, job, onProgress, signal));
  } catch (error) {
    signal?.throwIfAborted();
    throw failedAt(`pulling the image ${job.reference}`, error);
  }
}
