import { resolve } from "node:path";
import {
  descriptorIn,
  type Fields,
  fieldsOf,
  invalidImage,
  isArtifact,
  itemsOf,
  type LocalReference,
  textOf,
} from "../format/mod.ts";
import { type BlobSource, storeDocument } from "../store/mod.ts";
import { chooseByTag } from "./choose_by_tag.ts";
import { convertDockerArchive } from "./docker_archive.ts";
import type { ImageSource } from "./image_source.ts";
import { openLocalFiles, readExtent, readJsonFile, requireFile } from "./local_files.ts";

const NAME_ANNOTATIONS = ["org.opencontainers.image.ref.name", "io.containerd.image.name"];

/** An image in an OCI layout or in the format of `docker save`, either as a folder or as an archive. The path starts at `folder`. */
export async function openLocalImage({ path, tag }: LocalReference, folder: string): Promise<ImageSource> {
  const files = await openLocalFiles(resolve(folder, path));
  const index = await readJsonFile(files, "index.json");
  const listing = await readJsonFile(files, "manifest.json");
  if (index === undefined && listing === undefined) {
    throw invalidImage(
      "it has neither the index.json of an OCI layout nor the manifest.json that `docker save` writes",
    );
  }
  const entries = itemsOf(fieldsOf(index, "index.json")["manifests"], "manifests")
    .map((one) => fieldsOf(one, "a manifest")).filter((entry) => !isArtifact(entry));
  // Newer versions of Docker write both formats. Only the layout can have several platforms.
  const hasPlatforms = entries.some(({ mediaType }) => /\.(?:index|list)\./.test(textOf(mediaType, "mediaType")));
  const converted = listing === undefined || hasPlatforms ? undefined : await convertDockerArchive(files, listing, tag);
  const blobs: BlobSource = {
    name: path,
    read(digest, offset): AsyncIterable<Uint8Array> {
      return readExtent(
        requireFile(files, converted?.layerFiles.get(digest) ?? `blobs/${digest.replace(":", "/")}`),
        offset,
      );
    },
  };
  return { resolve: async () => converted?.digest ?? await resolveInLayout(entries, tag), manifests: blobs, blobs };
}

async function resolveInLayout(entries: readonly Fields[], tag: string | undefined): Promise<string> {
  const namesOf = (entry: Fields): string[] =>
    NAME_ANNOTATIONS.map((key) => textOf(fieldsOf(entry["annotations"], "annotations")[key], key));
  // Entries of one name that differ in their platforms are one image, for which index.json itself is the index.
  const images = [...Map.groupBy(entries, (entry) => namesOf(entry).join()).values()].flatMap((group) => {
    const platforms = new Set(group.map(({ platform }) => JSON.stringify(platform)));
    return platforms.size > 1 ? [group] : group.map((entry) => [entry]);
  }).map((manifests) => ({
    id: manifests.map((entry) => descriptorIn(entry, "a manifest").digest).join(),
    names: namesOf(manifests[0]!),
    manifests,
  }));
  const { id, manifests } = chooseByTag(images, tag);
  if (manifests.length === 1) return id;
  return (await storeDocument(Buffer.from(JSON.stringify({ schemaVersion: 2, manifests })))).digest;
}
