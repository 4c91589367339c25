/** The media types of the OCI image specification. A compressed layer's type has a suffix, such as "+gzip". */
export const OCI_TYPES = {
  index: "application/vnd.oci.image.index.v1+json",
  manifest: "application/vnd.oci.image.manifest.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  layer: "application/vnd.oci.image.layer.v1.tar",
} as const;

/** The types of indexes and manifests. */
export const MANIFEST_TYPES: readonly string[] = [
  OCI_TYPES.index,
  OCI_TYPES.manifest,
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.docker.distribution.manifest.v2+json",
];

/** The types of an image's configuration. Early versions of Docker wrote the last one. */
export const CONFIG_TYPES: readonly string[] = [
  OCI_TYPES.config,
  "application/vnd.docker.container.image.v1+json",
  "application/octet-stream",
];

/** Matches the types of layers that Cell can unpack. */
export const LAYER_TYPE =
  /^application\/vnd\.(?:oci\.image\.layer\.(?:nondistributable\.)?v1|docker\.image\.rootfs\.diff)\.tar(?:[+.](?:gzip|zstd))?$/;
