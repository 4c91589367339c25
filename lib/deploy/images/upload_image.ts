import { counted, formatSize, mapConcurrent, sum } from "../../base/mod.ts";
import { hasBlob, readBlob, storedImage } from "../../image/store/mod.ts";
import type { ImageBlob } from "../../service/agent_api/mod.ts";
import { type Context, report, TaskProgress } from "../model/mod.ts";

/** A context has hundreds of small blobs, and each costs a round trip. */
const AT_ONCE = { questions: 64, uploads: 4 };

/** A blob of this machine. */
interface OwnBlob extends ImageBlob {
  read(offset: number): AsyncIterable<Uint8Array>;
}

/** Sends the agent the blobs of a local image that it lacks. */
export async function uploadImage(context: Context, service: string, digest: string): Promise<void> {
  const { documents, platforms } = storedImage(digest)!;
  // An archive may list platforms whose layers it lacks.
  const stored = platforms.flatMap(({ layers }) => layers).filter(({ digest }) => hasBlob(digest));
  const layers = new Map(stored.map((layer) => [layer.digest, layer]));
  const { sent, bytes } = await uploadBlobs(
    context,
    `${service}: sending its image`,
    [...documents, ...layers.values()].map(ofStore),
  );
  if (sent.length === 0) return;
  const count = sent.filter(({ digest }) => layers.has(digest)).length;
  report(
    context,
    "sending",
    service,
    `${service}: sent ${count} of ${counted(layers.size, "layer")}, ${formatSize(bytes)}`,
  );
}

/** A blob of this machine's store. */
export function ofStore({ digest, size }: ImageBlob): OwnBlob {
  return { digest, size, read: (offset) => readBlob(digest, offset) };
}

/** Sends the agent the blobs that it lacks, and returns those. An interrupted upload resumes. */
export async function uploadBlobs(
  context: Context,
  subject: string,
  blobs: readonly OwnBlob[],
): Promise<{ sent: ImageBlob[]; bytes: number }> {
  const { agent } = context;
  const offsets = await mapConcurrent(blobs, AT_ONCE.questions, ({ digest }) => agent.blobOffset(digest));
  const missing = blobs.flatMap((blob, index) => offsets[index] === null ? [] : { ...blob, offset: offsets[index]! });
  const bytes = sum(missing.map(({ size, offset }) => size - offset));
  using progress = new TaskProgress(context);
  let sentBytes = 0;
  async function* counting(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    for await (const chunk of chunks) {
      progress.update(`${subject}, ${formatSize(sentBytes)} of ${formatSize(bytes)}`, "sending");
      yield chunk;
      sentBytes += chunk.length;
    }
  }
  await mapConcurrent(
    missing,
    AT_ONCE.uploads,
    ({ digest, size, offset, read }) => agent.storeBlob({ digest, size }, offset, counting(read(offset))),
  );
  return { sent: missing, bytes };
}
