/**
 * The names and the JSON documents of images, by the OCI image specification and Docker's schema 2. This part does no I/O.
 *
 * An _index_ lists a _manifest_ for each platform. A manifest names a _configuration_ and the _layers_. Each of these is a
 * _blob_, named by its digest. The digest of an image is that of an index or of a manifest.
 */
export { type Descriptor, digestOf, isDigest, shortDigest } from "./digest.ts";
export { descriptorIn, type Fields, fieldsOf, invalidImage, itemsOf, parseDocument, quoted, textOf } from "./fields.ts";
export { DEFAULT_PATH, type ImageConfig } from "./image_config.ts";
export { DOCUMENT_BYTES_MAX, ENTRIES_MAX, IMAGE_BYTES_MAX, LAYERS_MAX, PATH_LENGTH_MAX } from "./limits.ts";
export { MANIFEST_TYPES, OCI_TYPES } from "./media_types.ts";
export { type Platform, platformOf, PLATFORMS } from "./platform.ts";
export {
  type Image,
  type ImageSurvey,
  isArtifact,
  type Layer,
  type PlatformImage,
  surveyImage,
} from "./survey_image.ts";
export {
  DOCKER_HUB,
  type DockerfileReference,
  type LocalReference,
  namesDockerfile,
  parseImageReference,
  type RegistryReference,
} from "./reference.ts";
export { type ImageRuntime, type ImageSummary, summaryOf } from "./image_summary.ts";
