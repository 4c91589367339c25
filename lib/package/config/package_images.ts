import { hostMountsIn } from "../../base/mod.ts";
import type { PackageManifest, PinnedImage } from "../format/mod.ts";
import { imageSettings } from "./image_settings.ts";

const SHORT_DIGEST_LENGTH = "sha256:".length + 12;

/** An image that a package has pinned. */
export interface PackageImage extends PinnedImage {
  /** The name in `cell.toml`. */
  readonly reference: string;
  /** The sidecar that runs it; absent for the program's image. */
  readonly sidecar?: string;
}

/** Returns all images that a node needs to run a package, the program's first. */
export function imagesOfPackage(
  manifest: Pick<PackageManifest, "entry" | "image" | "sidecarImages" | "settings">,
): PackageImage[] {
  const { entry, image, sidecarImages } = manifest;
  if (image === undefined) return [];
  const ofSidecars = sidecarImages === undefined ? [] : sidecarReferences(manifest).flatMap((one) => {
    const pinned = sidecarImages[one.sidecar];
    return pinned === undefined ? [] : { ...one, ...pinned };
  });
  return [{ reference: entry, ...image }, ...ofSidecars];
}

/** Returns the sidecars that have an image of their own. */
export function sidecarReferences(
  { settings }: Pick<PackageManifest, "settings">,
): { sidecar: string; reference: string }[] {
  return Object.entries(imageSettings(settings)?.sidecars ?? {})
    .flatMap(([sidecar, written]) => "image" in written ? { sidecar, reference: written.image } : []);
}

/** Whether a package's images write files that a later release goes on with: in volumes, or in a folder of the machine. */
export function keepsData({ settings }: Pick<PackageManifest, "settings">): boolean {
  const { volumes = [], mounts = {} } = imageSettings(settings) ?? {};
  return volumes.length > 0 || hostMountsIn(mounts).some(({ isReadOnly }) => !isReadOnly);
}

/** Shows a reference with the start of its digest, so that a tag that has moved is a change in a preview. */
export function pinnedText(reference: string, pinned: Pick<PinnedImage, "digest"> | undefined): string {
  return `${reference} (${pinned?.digest.slice(0, SHORT_DIGEST_LENGTH)})`;
}

/** Returns the platforms that all the images have; undefined if there are no images. */
export function sharedPlatforms(images: readonly PinnedImage[]): string[] | undefined {
  return images[0]?.platforms.filter((platform) => images.every(({ platforms }) => platforms.includes(platform)));
}
