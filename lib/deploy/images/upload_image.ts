import { counted, formatSize, sum } from "../../base/mod.ts";
import { hasBlob, readBlob, storedImage } from "../../image/store/mod.ts";
import type { ImageBlob } from "../../service/agent_api/mod.ts";
import { type Context, report, TaskProgress } from "../model/mod.ts";

/** Sends the agent the blobs of a local image that it lacks. An interrupted upload resumes. */
export async function uploadImage(context: Context, service: string, digest: string): Promise<void> {
  const { agent } = context;
  const { documents, platforms } = storedImage(digest)!;
  // An archive may list platforms whose layers it lacks.
  const stored = platforms.flatMap(({ layers }) => layers).filter(({ digest }) => hasBlob(digest));
  const layers = new Map(stored.map((layer) => [layer.digest, layer]));
  const missing: { blob: ImageBlob; offset: number }[] = [];
  for (const { digest, size } of [...documents, ...layers.values()]) {
    const offset = await agent.blobOffset(digest);
    if (offset !== null) missing.push({ blob: { digest, size }, offset });
  }
  if (missing.length === 0) return;

  const total = formatSize(sum(missing.map(({ blob, offset }) => blob.size - offset)));
  using progress = new TaskProgress(context);
  let sentBytes = 0;
  async function* counting(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    for await (const chunk of chunks) {
      progress.update(`${service}: sending its image, ${formatSize(sentBytes)} of ${total}`, "sending");
      yield chunk;
      sentBytes += chunk.length;
    }
  }
  for (const { blob, offset } of missing) await agent.storeBlob(blob, offset, counting(readBlob(blob.digest, offset)));
  const count = missing.filter(({ blob }) => layers.has(blob.digest)).length;
  report(context, "sending", service, `${service}: sent ${count} of ${counted(layers.size, "layer")}, ${total}`);
}
