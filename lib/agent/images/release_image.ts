import { existsSync } from "node:fs";
import { orElse, setBounded } from "../../base/mod.ts";
import { packageManifest, packagePath } from "../../package/mod.ts";
import type { ImageRequest } from "../../service/agent_api/mod.ts";

/** The image that a release has pinned. */
export interface ReleaseImage extends ImageRequest {
  readonly digest: string;
}

const REMEMBERED_PACKAGES_MAX = 2000;
/** A package never changes, and its manifest may list thousands of files. */
const imagesByPackage = new Map<string, ReleaseImage | undefined>();

/** Returns the image of a package; undefined if it has none, or if this node cannot read the package. */
export function imageOf(sha256: string): ReleaseImage | undefined {
  const manifest = imagesByPackage.has(sha256) ? undefined : orElse(() => packageManifest(sha256), undefined);
  if (manifest !== undefined) {
    const { service, entry: reference, image } = manifest;
    setBounded(imagesByPackage, sha256, image && { service, reference, digest: image.digest }, REMEMBERED_PACKAGES_MAX);
  }
  return imagesByPackage.get(sha256);
}

/** Returns the digests of the images of these packages, and the folders of the packages that are here but unreadable. */
export function imagesOf(packages: Iterable<string>): { digests: Set<string>; unreadable: string[] } {
  const digests = new Set<string>();
  const unreadable = [] as string[];
  for (const sha256 of packages) {
    const image = imageOf(sha256);
    if (image !== undefined) digests.add(image.digest);
    else if (!imagesByPackage.has(sha256) && orElse(() => existsSync(packagePath(sha256)), false)) {
      unreadable.push(packagePath(sha256));
    }
  }
  return { digests, unreadable };
}
