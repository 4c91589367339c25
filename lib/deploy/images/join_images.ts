import { CellError } from "../../base/mod.ts";
import { OCI_TYPES, platformOf, summaryOf } from "../../image/format/mod.ts";
import { storedImage, storeDocument } from "../../image/store/mod.ts";
import type { TargetPackage } from "../../project/build/mod.ts";
import { packageManifest, type PinnedImage } from "../../package/mod.ts";

/**
 * Returns one image for all targets: an index of the local images that their builds have made. Throws
 * FAILED_PRECONDITION if a build has made an image for another platform.
 */
export async function joinImages(packages: readonly TargetPackage[]): Promise<PinnedImage> {
  const images = packages.map(({ target, built }) => {
    const image = packageManifest(built.sha256).image!;
    if (image.platforms.some((one) => target.platform.startsWith(one))) return image;
    const why = `its build for ${target.platform} has made an image for ${image.platforms.join(" and ")}`;
    throw new CellError("FAILED_PRECONDITION", `deploying ${built.service}: ${why}`);
  });
  if (images.every(({ digest }) => digest === images[0]!.digest)) return images[0]!;
  const manifests = packages.map(({ target }, index) => {
    const wanted = platformOf(target.platform.split("-")[1]);
    const { manifest } = storedImage(images[index]!.digest)!.platforms.find(({ platform }) => platform === wanted)!;
    const [os, architecture] = wanted.split("/");
    return { mediaType: OCI_TYPES.manifest, ...manifest, platform: { os, architecture } };
  });
  const index = { schemaVersion: 2, mediaType: OCI_TYPES.index, manifests };
  const { digest } = await storeDocument(Buffer.from(JSON.stringify(index)));
  return { digest, platforms: summaryOf(storedImage(digest)!).platforms };
}
