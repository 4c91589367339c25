/**
 * The images on this machine, in `images/v1` of the home. Another layout would get another folder than `v1`.
 *
 *     blobs/HEX      a document or a layer. Layers stay after unpacking, for other nodes and for later releases
 *     roots/HEX/     all layers of the manifest HEX, applied to one folder. It never changes
 *     bases/HEX/     the same for the first layers of some roots, which have hard links to its files (`bases.ts`)
 *     partial/       blobs that are arriving, roots that are being unpacked, and their locks
 *     trash/         pruned files that are being deleted
 *     builds/        the caches of builds, which `build/` keeps
 *
 * **A blob or a root is complete or absent.** It is written in `partial/` under a lock, synced, and then renamed. So
 * processes may share the store, and may be killed at any time. An interrupted blob continues where it ended.
 *
 * **A root is one flat folder.** Turned down: a folder for each layer, stacked by overlayfs. Whiteouts would need device
 * files and extended attributes, and a path could not be looked up without a mount.
 *
 * **Pruning takes no image from its user.** A writer holds a shared lock on the store, and a worker one on its root.
 * New blobs stay for a while, because a deploy stores them before a release names them.
 */
export { type BlobSource, fetchBlob, receivedBytes, storeDocument } from "./fetch_blob.ts";
export { hasBlob, readBlob, readDocument, readRange, renewBlob } from "./blobs.ts";
export { baseLength, saveBase, startFromBase } from "./bases.ts";
export { createFolder } from "./create_folder.ts";
export { holdStore } from "./locks.ts";
export { blobPath, buildsFolder } from "./paths.ts";
export { pruneImages } from "./prune_images.ts";
export { resolveInRoot } from "./resolve_in_root.ts";
export { assertRoom } from "./room.ts";
export { holdRoot, storedImage, surveyStored, type UnpackedImage, unpackedImage } from "./stored_images.ts";
