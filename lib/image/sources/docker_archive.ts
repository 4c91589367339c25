import { CellError } from "../../base/mod.ts";
import { fieldsOf, invalidImage, itemsOf, LAYERS_MAX, OCI_TYPES, parseDocument, textOf } from "../format/mod.ts";
import { compressionOf } from "../layers/mod.ts";
import { storeDocument } from "../store/mod.ts";
import { chooseByTag } from "./choose_by_tag.ts";
import { collectDocument } from "./image_source.ts";
import { type Extent, type LocalFiles, readExtent, requireFile } from "./local_files.ts";

/**
 * Stores an OCI manifest for an image in `listing`, the manifest.json of `docker save`. Equal images get equal manifests.
 * Returns the manifest's digest, and the name of each layer's file by its digest.
 */
export async function convertDockerArchive(
  files: LocalFiles,
  listing: unknown,
  tag: string | undefined,
): Promise<{ digest: string; layerFiles: Map<string, string> }> {
  const texts = (value: unknown, name: string): string[] => itemsOf(value, name).map((item) => textOf(item, name));
  const images = itemsOf(listing, "manifest.json").map((item) => {
    const { Config, RepoTags, Layers } = fieldsOf(item, "manifest.json");
    return { id: textOf(Config, "Config"), names: texts(RepoTags, "RepoTags"), layers: texts(Layers, "Layers") };
  });
  const image = chooseByTag(images, tag);
  const bytes = await collectDocument(readExtent(requireFile(files, image.id)), "the configuration");
  const config = { mediaType: OCI_TYPES.config, ...await storeDocument(bytes) };
  if ((digestInName(image.id) ?? config.digest) !== config.digest) {
    throw new CellError("DATA_LOSS", "its configuration is corrupt: the bytes do not match their digest");
  }
  const { rootfs } = fieldsOf(parseDocument(bytes, "the configuration"), "the configuration");
  const tarDigests = texts(fieldsOf(rootfs, "rootfs")["diff_ids"], "diff_ids");
  if (image.layers.length !== tarDigests.length || tarDigests.length > LAYERS_MAX) {
    throw invalidImage(
      `it has ${image.layers.length} layers; expected ${tarDigests.length}, and at most ${LAYERS_MAX}`,
    );
  }

  const layerFiles = new Map<string, string>();
  const layers: object[] = [];
  for (const [index, name] of image.layers.entries()) {
    const extent = requireFile(files, name);
    const compression = await compressionOf(extent.path, extent.start);
    const digest = compression === undefined ? tarDigests[index]! : digestInName(name) ?? await digestOfExtent(extent);
    layerFiles.set(digest, name);
    layers.push({ mediaType: OCI_TYPES.layer + (compression ? `+${compression}` : ""), digest, size: extent.size });
  }
  const manifest = { schemaVersion: 2, mediaType: OCI_TYPES.manifest, config, layers };
  return { digest: (await storeDocument(Buffer.from(JSON.stringify(manifest)))).digest, layerFiles };
}

function digestInName(name: string): string | undefined {
  const hex = /\b([0-9a-f]{64})(?:\.json|\.tar\.gz)?$/.exec(name)?.[1];
  return hex && `sha256:${hex}`;
}

async function digestOfExtent(extent: Extent): Promise<string> {
  const hasher = new Bun.CryptoHasher("sha256");
  for await (const chunk of readExtent(extent)) hasher.update(chunk);
  return `sha256:${hasher.digest("hex")}`;
}
