/**
 * The places that an image's reference can name: a registry, an OCI folder, and an archive of `docker save`.
 *
 * The client of registries follows the OCI distribution specification, and containerd and skopeo where that is silent.
 *
 * - A tag is resolved by HEAD, which Docker Hub does not count as a pull. Without a digest in the answer, GET follows.
 * - The first request has no login. The challenge of its 401 asks for Basic, or names the server of bearer tokens. A later
 *   401 renews the token, so no clock is needed.
 * - Redirects are followed here, not by `fetch`. A token goes only to the origin that has asked for it, and any
 *   other origin than the registry's gets an anonymous one.
 * - Plain HTTP is used only if both the registry and the target are on loopback.
 * - 408, 429, 5xx and broken connections are retried, after `Retry-After` if that is short.
 * - A server may ignore `Range`. The `urls` of a layer are never followed.
 */
export { collectDocument, type ImageSource } from "./image_source.ts";
export { openLocalImage } from "./local_image.ts";
export { openRegistry } from "./registry.ts";
