import { sum } from "../../base/mod.ts";
import type { Layer } from "../format/mod.ts";
import { hasBlob, receivedBytes } from "../store/mod.ts";

/** A low guess of how much a compressed layer grows, so that an image that fits is rarely refused. Unpacking checks again. */
const EXPANSION = 2;

/** The number of the layers' bytes that the store lacks. */
export function missingBytes(layers: readonly Layer[]): number {
  return sum(layers.map(({ digest, size }) => hasBlob(digest) ? 0 : Math.max(0, size - receivedBytes(digest))));
}

/** An estimate of the room for fetching and unpacking the layers. */
export function neededBytes(layers: readonly Layer[]): number {
  return missingBytes(layers) + sum(layers.map(({ size, isCompressed }) => isCompressed ? size * EXPANSION : size));
}
