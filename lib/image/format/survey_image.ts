import { compareText, formatSize, sum } from "../../base/mod.ts";
import { type Descriptor, shortDigest } from "./digest.ts";
import { descriptorIn, type Fields, fieldsOf, invalidImage, itemsOf, parseDocument, quoted, textOf } from "./fields.ts";
import { type ImageConfig, parseImageConfig } from "./image_config.ts";
import { IMAGE_BYTES_MAX, LAYERS_MAX, MANIFESTS_MAX } from "./limits.ts";
import { CONFIG_TYPES, LAYER_TYPE, MANIFEST_TYPES } from "./media_types.ts";
import { type Platform, PLATFORMS } from "./platform.ts";

const ALPINE_STEP = /\balpine-minirootfs|\bapk (?:--\S+ ){0,16}add\b/;
/** BuildKit and containerd mark with these the manifests that refer to an image. */
const SUBJECT_ANNOTATIONS: readonly string[] = ["vnd.docker.reference.type", "io.containerd.manifest.subject"];

/** A tar archive of changes to the root. */
export interface Layer extends Descriptor {
  readonly isCompressed: boolean;
}

/** An image for one platform. */
export interface PlatformImage {
  readonly platform: Platform;
  readonly manifest: Descriptor;
  readonly config: ImageConfig;
  /** Set if its history shows that it is based on Alpine Linux. */
  readonly isAlpine?: true;
  /** The lowest comes first. */
  readonly layers: Layer[];
}

/** An image, with those of its platforms on which Cell runs. */
export interface Image {
  readonly digest: string;
  readonly platforms: PlatformImage[];
  /** Its indexes, manifests and configurations. */
  readonly documents: Descriptor[];
}

/** An image as far as its documents are at hand. */
export interface ImageSurvey extends Image {
  /** The documents to get next. A registry serves indexes and manifests at another path than configurations. */
  readonly missing: { readonly digest: string; readonly isManifest: boolean }[];
  /** The image's platforms that were not wanted. */
  readonly otherPlatforms: Set<string>;
}

/**
 * Follows an image's documents from `digest`, as far as `read` has them. Throws INVALID_ARGUMENT if they are malformed,
 * exceed a limit, or describe something else than an image.
 */
export function surveyImage(
  digest: string,
  read: (digest: string) => Uint8Array | undefined,
  wanted: readonly Platform[] = PLATFORMS,
): ImageSurvey {
  const survey: ImageSurvey = { digest, platforms: [], documents: [], missing: [], otherPlatforms: new Set() };
  const open = (digest: string, isManifest: boolean): { fields: Fields; size: number } | undefined => {
    const bytes = read(digest);
    const name = `the document ${shortDigest(digest)}`;
    if (bytes === undefined) {
      survey.missing.push({ digest, isManifest });
      return undefined;
    }
    survey.documents.push({ digest, size: bytes.length });
    return { fields: fieldsOf(parseDocument(bytes, name), name), size: bytes.length };
  };
  const taken = new Set<Platform>();
  /** Returns the platform if it is wanted and has no manifest yet. */
  const take = (name: string): Platform | undefined => {
    const platform = wanted.find((one) => one === name);
    if (platform === undefined) survey.otherPlatforms.add(name);
    if (platform === undefined || taken.has(platform)) return undefined;
    taken.add(platform);
    return platform;
  };

  const queue: { digest: string; platform?: Platform | undefined }[] = [{ digest }];
  for (const next of queue) {
    if (queue.length > MANIFESTS_MAX) throw invalidImage(`it has more than ${MANIFESTS_MAX} manifests to choose from`);
    const document = open(next.digest, true);
    if (document === undefined) continue;
    if (isIndex(document.fields)) {
      for (const entry of imageEntries(document.fields)) {
        const name = platformName(fieldsOf(entry["platform"], "platform"));
        const platform = name === undefined ? undefined : take(name);
        if (name === undefined || platform !== undefined) {
          queue.push({ ...descriptorIn(entry, "a manifest"), platform });
        }
      }
      continue;
    }
    const config = open(configDigest(document.fields), false)?.fields;
    const platform = config && (next.platform ?? take(platformName(config) ?? "no platform"));
    if (config === undefined || platform === undefined) continue;
    survey.platforms.push({
      platform,
      manifest: { digest: next.digest, size: document.size },
      config: parseImageConfig(fieldsOf(config["config"], "config")),
      ...ALPINE_STEP.test(JSON.stringify(config["history"] ?? [])) && { isAlpine: true },
      layers: layersOf(document.fields),
    });
  }
  return survey;
}

/** The fields decide, because `mediaType` is optional and the digest does not cover a registry's Content-Type. */
function isIndex({ schemaVersion, manifests, layers }: Fields): boolean {
  if (schemaVersion !== 2) {
    throw invalidImage(
      `its manifest has the schema ${quoted(schemaVersion)}, not 2. Push it again with a current tool.`,
    );
  }
  if (manifests !== undefined && layers !== undefined) throw invalidImage("a document is both an index and a manifest");
  return manifests !== undefined;
}

/** The entries of an index without attestations and other artifacts. The variant for the oldest processors comes first. */
function imageEntries(index: Fields): Fields[] {
  const variant = (entry: Fields): string => textOf(fieldsOf(entry["platform"], "platform")["variant"], "variant");
  return itemsOf(index["manifests"], "manifests").map((entry) => fieldsOf(entry, "a manifest"))
    .filter((entry) => MANIFEST_TYPES.includes(textOf(entry["mediaType"], "mediaType")) && !isArtifact(entry))
    .sort((one, other) => compareText(variant(one), variant(other)));
}

/** Whether an entry of an index is an attestation, a signature or another document about an image. */
export function isArtifact(entry: Fields): boolean {
  const annotations = fieldsOf(entry["annotations"], "annotations");
  return !["", ...CONFIG_TYPES].includes(textOf(entry["artifactType"], "artifactType")) ||
    SUBJECT_ANNOTATIONS.some((name) => annotations[name] !== undefined) ||
    fieldsOf(entry["platform"], "platform")["os"] === "unknown";
}

function platformName({ os, architecture }: Fields): string | undefined {
  const processor = textOf(architecture, "architecture").replace(/^x86[_-]64$/, "amd64").replace(/^aarch64$/, "arm64");
  return processor === "" ? undefined : `${textOf(os, "os")}/${processor}`;
}

function configDigest(manifest: Fields): string {
  const config = fieldsOf(manifest["config"], "config");
  const type = textOf(config["mediaType"], "mediaType");
  if (!CONFIG_TYPES.includes(type)) throw invalidImage(`it is not a container image, but of the type ${quoted(type)}`);
  return descriptorIn(config, "config").digest;
}

function layersOf(manifest: Fields): Layer[] {
  const layers = itemsOf(manifest["layers"], "layers").map((item) => {
    const fields = fieldsOf(item, "a layer");
    const type = textOf(fields["mediaType"], "mediaType");
    if (!LAYER_TYPE.test(type)) {
      throw invalidImage(`a layer has the type ${quoted(type)}; Cell reads tar, gzip and zstd`);
    }
    return { ...descriptorIn(fields, "a layer"), isCompressed: !type.endsWith(".tar") };
  });
  if (layers.length > LAYERS_MAX) throw invalidImage(`it has ${layers.length} layers; the limit is ${LAYERS_MAX}`);
  if (sum(layers.map(({ size }) => size)) > IMAGE_BYTES_MAX) {
    throw invalidImage(`its layers exceed the limit of ${formatSize(IMAGE_BYTES_MAX)}`);
  }
  return layers;
}
