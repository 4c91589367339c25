import { realpathSync } from "node:fs";
import { resolve } from "node:path";
import { parseImageReference, summaryOf } from "../../image/format/mod.ts";
import { resolveImage } from "../../image/pull/mod.ts";
import type { FoundImage } from "../../package/mod.ts";
import type { ImageRequest, ImageSummary } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { onFirstNode } from "./first_node.ts";

/**
 * Finds the image that a reference names now. A local one lies relative to `folder`, and is copied into this process's
 * home.
 */
export async function findImage(agent: AgentClient, request: ImageRequest, folder: string): Promise<FoundImage> {
  const { service, reference } = request;
  const parsed = parseImageReference(reference);
  if (parsed.kind !== "registry") {
    const image = await resolveImage(reference, { folder });
    return { ...foundImage(summaryOf(image)), path: realpathSync(resolve(folder, parsed.path)) };
  }
  const [summary] = await onFirstNode(agent, service, (first) => Array.fromAsync(first.resolveImage(request)));
  return foundImage(summary!);
}

/** The image of a summary. */
export function foundImage({ digest, platforms, runtime, ...defaults }: ImageSummary): FoundImage {
  return { pinned: { digest, platforms }, defaults, runtime };
}
