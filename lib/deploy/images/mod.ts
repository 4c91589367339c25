/**
 * A deploy's work for a container image.
 *
 * **The plan pins it** (`find_image.ts`). An agent asks the registry, because only agents can read the login, and
 * because the laptop need not reach the registry. The command itself reads a local image. A service with
 * volumes asks for the digest that it has (`packages/kept_image.ts`).
 *
 * **The plan builds a Dockerfile** (`build_image.ts`), once for each processor of the nodes: with this machine's docker or
 * podman if that has the same processor, and else on one of those nodes. The image never travels back.
 *
 * **The first step ships it** (`ship_image.ts`). One node gets the layers for all needed platforms, and the others fetch
 * them there. So a registry counts one pull for the whole cluster, and no service has changed if an image is bad.
 */
export { buildImage } from "./build_image.ts";
export { findImage } from "./find_image.ts";
export { shipImage, shipToCopies, showingProgress } from "./ship_image.ts";
export { joinImages } from "./join_images.ts";
