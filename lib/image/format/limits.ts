import { GIB, KIB, MIB } from "../../base/mod.ts";

/** The maximum size of an index, a manifest or a configuration. */
export const DOCUMENT_BYTES_MAX = 4 * MIB;
/** The maximum nesting of a document. `JSON.stringify` takes seconds for a very deep value, and then throws. */
export const DOCUMENT_DEPTH_MAX = 64;
/** The maximum number of indexes and manifests that are read for one image. */
export const MANIFESTS_MAX = 16;
/** The maximum number of layers for one platform. Docker allows about half as many. */
export const LAYERS_MAX = 256;
/** The maximum size of one platform's layers together, both as they are stored and after decompression. */
export const IMAGE_BYTES_MAX = 64 * GIB;
/** The maximum number of files, folders, links and whiteouts in one platform's layers together. */
export const ENTRIES_MAX = 2_000_000;
/** The maximum length of a path in a layer, and of a link's target. */
export const PATH_LENGTH_MAX = 4 * KIB;
