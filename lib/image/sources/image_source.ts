import { formatSize } from "../../base/mod.ts";
import { DOCUMENT_BYTES_MAX, invalidImage } from "../format/mod.ts";
import type { BlobSource } from "../store/mod.ts";
import { collectBytes } from "../../host/sys/mod.ts";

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
  const tooLong = () => invalidImage(`${name} exceeds the limit of ${formatSize(DOCUMENT_BYTES_MAX)}`);
  return await collectBytes(chunks, DOCUMENT_BYTES_MAX, tooLong);
}
