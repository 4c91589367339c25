/**
 * Takes buildah's image into the store, at a cost that grows only with its new layers. buildah exports no layer whose
 * file exists, and names that file by the digest of the uncompressed layer. So an empty file stands in for each stored one.
 */
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import {
  type Descriptor,
  descriptorIn,
  type Fields,
  fieldsOf,
  type Image,
  invalidImage,
  itemsOf,
  OCI_TYPES,
  parseDocument,
  textOf,
} from "../format/mod.ts";
import { collectDocument, openLocalImage } from "../sources/mod.ts";
import { fetchBlob, hasBlob, readDocument, renewBlob, storedImage, storeDocument } from "../store/mod.ts";

/** The layers that the store has of an earlier build's image, by the digest of the uncompressed layer. */
export function storedLayers(image: Image | undefined): Map<string, Descriptor> {
  if (image === undefined) return new Map();
  const config = fieldsIn(descriptorIn(fieldsOf(fieldsIn(image.digest)["config"], "config"), "config").digest);
  const plain = itemsOf(fieldsOf(config["rootfs"], "rootfs")["diff_ids"], "diff_ids").map((one) =>
    textOf(one, "diff_ids")
  );
  return new Map(
    image.platforms[0]!.layers.flatMap(({ digest, size }, index) =>
      hasBlob(digest) ? [[plain[index]!, { digest, size }]] : []
    ),
  );
}

/** Stores the image in `folder`: an OCI layout, and Docker's `config.json`, which unlike the layout has the HEALTHCHECK. */
export async function takeImage(folder: string, stored: ReadonlyMap<string, Descriptor>): Promise<Image> {
  assertPlain(folder);
  const { resolve, blobs } = await openLocalImage({ kind: "oci", path: "." }, folder);
  const exported = await resolve(undefined);
  await fetchBlob({ digest: exported }, [blobs]);
  const layers = await Array.fromAsync(itemsOf(fieldsIn(exported)["layers"], "layers"), async (item) => {
    const named = descriptorIn(fieldsOf(item, "a layer"), "a layer");
    const { digest, size } = stored.get(named.digest) ?? named;
    if (hasBlob(digest)) renewBlob(digest);
    else await fetchBlob({ digest, size }, [blobs]);
    return { mediaType: `${OCI_TYPES.layer}+zstd`, digest, size };
  });
  const config = {
    mediaType: OCI_TYPES.config,
    ...await storeDocument(await collectDocument(Bun.file(join(folder, "config.json")).stream(), "config.json")),
  };
  const manifest = { schemaVersion: 2, mediaType: OCI_TYPES.manifest, config, layers };
  const image = storedImage((await storeDocument(Buffer.from(JSON.stringify(manifest)))).digest);
  if (image === undefined) throw invalidImage("it is for a platform on which Cell does not run");
  return image;
}

/** The sandbox has written these files, so a link among them could lead the agent to its own keys. */
function assertPlain(path: string): void {
  const stats = lstatSync(path);
  if (stats.isDirectory()) readdirSync(path).forEach((name) => assertPlain(join(path, name)));
  else if (!stats.isFile()) throw invalidImage(`${path} is neither a file nor a folder`);
}

function fieldsIn(digest: string): Fields {
  return fieldsOf(parseDocument(readDocument(digest)!, digest), digest);
}
