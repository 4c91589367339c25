import { CellError } from "../../base/mod.ts";
import {
  type Descriptor,
  OCI_TYPES,
  parseImageReference,
  type Platform,
  platformOf,
  summaryOf,
} from "../../image/format/mod.ts";
import { storedImage, storeDocument } from "../../image/store/mod.ts";
import type { TargetPackage } from "../../project/build/mod.ts";
import { imagesOfPackage, type PackageManifest, packageManifest, type PinnedImage } from "../../package/mod.ts";

/**
 * Returns the images for all targets. Each is an index of the local images that their builds have made. Throws
 * FAILED_PRECONDITION if a build has led to an image for another platform.
 */
export async function joinImages(
  packages: readonly TargetPackage[],
): Promise<Pick<PackageManifest, "image" | "sidecarImages">> {
  const image = await joinImage(packages, undefined);
  const names = Object.keys(packageManifest(packages[0]!.built.sha256).sidecarImages ?? {});
  const ofSidecars = await Array.fromAsync(names, async (name) => [name, await joinImage(packages, name)] as const);
  return { image, ...names.length > 0 && { sidecarImages: Object.fromEntries(ofSidecars) } };
}

/** Stores an index of images for several platforms. */
export function storeIndex(images: readonly { platform: Platform; manifest: Descriptor }[]): Promise<Descriptor> {
  const manifests = images.map(({ platform, manifest }) => {
    const [os, architecture] = platform.split("/");
    return { mediaType: OCI_TYPES.manifest, ...manifest, platform: { os, architecture } };
  });
  return storeDocument(Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: OCI_TYPES.index, manifests })));
}

async function joinImage(packages: readonly TargetPackage[], sidecar: string | undefined): Promise<PinnedImage> {
  const images = packages.map(({ target, built }) => {
    const image = imagesOfPackage(packageManifest(built.sha256)).find((one) => one.sidecar === sidecar)!;
    if (image.platforms.some((one) => target.platform.startsWith(one))) return image;
    const found = image.platforms.join(" and ");
    const why = sidecar === undefined
      ? `its build for ${target.platform} has made an image for ${found}`
      : `it is built for ${target.platform}, and the image of its sidecar ${sidecar} is for ${found}. ` +
        `[cell.cluster] where can leave out ${target.nodes.join(", ")}`;
    throw new CellError("FAILED_PRECONDITION", `deploying ${built.service}: ${why}`);
  });
  const first = images[0]!;
  // A tag may move between two builds, and this machine stores no image of a registry.
  const isGiven = parseImageReference(first.reference).kind === "registry";
  if (isGiven || images.every(({ digest }) => digest === first.digest)) {
    return { digest: first.digest, platforms: first.platforms };
  }
  const manifests = packages.map(({ target }, index) => {
    const wanted = platformOf(target.platform.split("-")[1]);
    const { manifest } = storedImage(images[index]!.digest)!.platforms.find(({ platform }) => platform === wanted)!;
    return { platform: wanted, manifest };
  });
  const { digest } = await storeIndex(manifests);
  return { digest, platforms: summaryOf(storedImage(digest)!).platforms };
}
