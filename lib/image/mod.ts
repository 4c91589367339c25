/**
 * Container images: from a name such as `postgres:17` to a running program. It needs neither a
 * daemon nor root.
 *
 *     format/     references, digests, and an image's documents: indexes, manifests and configurations
 *     store/      `images/` in the home: blobs by digest and unpacked roots; receiving and pruning them
 *     layers/     applies a layer's tar archive to a folder
 *     sources/    registries, OCI folders and the archives of `docker save`
 *     pull/       resolves a reference to a digest, and turns a digest into an unpacked root
 *     cron/       tells whether an image needs root for its cron jobs
 *     container/  runs an unpacked image under a worker
 *     build/      has buildah build a Dockerfile, in a sandbox
 *
 * A part imports only the parts above it in this list.
 *
 * **Only the step from a tag to a digest trusts a source.** Every other byte is named by a digest, and checked before it
 * is used. So a blob may come from any node, and a transfer may continue at another source.
 *
 * **This file exports nothing.** Import the `mod.ts` of a part: a worker needs only `store/` and `container/`.
 */
export {};
