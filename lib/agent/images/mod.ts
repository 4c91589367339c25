/**
 * Brings container images onto this node. `lib/image` pulls and unpacks; this part decides when, and from where.
 *
 * **The cluster comes first** (`node_images.ts`). A blob is named by its digest, so any node may supply it and none has
 * to be trusted. The registry is asked only for a blob that no node has, with the login in the service's secrets
 * (`registry_login.ts`).
 *
 * **Three things start a pull**, and they share one that is under way.
 * - A deploy, before it changes anything. So a bad image leaves the old release serving.
 * - The supervisor, for a release whose image is missing (`image_waits.ts`), as after a restore. The release waits as
 *   it does for `before_release`, so the pull does not count against `start_timeout`.
 * - The fleet, on a node that may have to take over (`orchestration/images`).
 *
 * **A Dockerfile is built here** if the deploy asks for that (`node_builds.ts`). Other nodes fetch the result like any image.
 *
 * **Turned down.** Layers inside the package: an image exceeds its limits, and each platform has other layers. A pull
 * by the worker: its sandbox would need the login and write access to all images.
 */
export { ImageWaits } from "./image_waits.ts";
export { NodeImages, pullRetryMs } from "./node_images.ts";
