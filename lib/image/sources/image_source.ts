import { formatSize } from "../../base/mod.ts";
import { DOCUMENT_BYTES_MAX, invalidImage } from "../format/mod.ts";
import type { BlobSource } from "../store/mod.ts";

/** The place that a reference names. */
export interface ImageSource {
  /** The digest that the reference stands for now. Documents that the source cannot serve by digest are stored. */
  resolve(signal?: AbortSignal): Promise<string>;
  /** Serves indexes and manifests. */
  readonly manifests: BlobSource;
  /** Serves configurations and layers. */
  readonly blobs: BlobSource;
}

/** Reads a document into memory. Throws INVALID_ARGUMENT as soon as it exceeds the limit. */
export async function collectDocument(chunks: AsyncIterable<Uint8Array> | null, name: string): Promise<Uint8Array> {
  const collected: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of chunks ?? []) {
    size += chunk.length;
    if (size > DOCUMENT_BYTES_MAX) throw invalidImage(`${name} exceeds the limit of ${formatSize(DOCUMENT_BYTES_MAX)}`);
    collected.push(chunk);
  }
  return Buffer.concat(collected);
}
