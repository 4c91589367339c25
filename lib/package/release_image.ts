import { existsSync } from "node:fs";
import { orElse, setBounded } from "../base/mod.ts";
import type { ImageRequest } from "../service/agent_api/mod.ts";
import type { ImageSettings } from "../service/proxy_protocol/mod.ts";
import { imagesOfPackage, programSettings } from "./config/mod.ts";
import { packageManifest, packagePath } from "./store/mod.ts";

/** An image that a release has pinned. */
export interface ReleaseImage extends ImageRequest {
  readonly digest: string;
  /** Whether a limited person may have chosen its registry. */
  readonly isConfined?: boolean | undefined;
}

const REMEMBERED_PACKAGES_MAX = 2000;
/** A package never changes, and its manifest may list thousands of files. */
const imagesByPackage = new Map<string, readonly ReleaseImage[]>();

/** Returns the images of a package, the program's first; undefined if this node cannot read the package. */
export function imagesOf(sha256: string): readonly ReleaseImage[] | undefined {
  const images = imagesByPackage.has(sha256) ? undefined : orElse(() => readImages(sha256), undefined);
  if (images !== undefined) setBounded(imagesByPackage, sha256, images, REMEMBERED_PACKAGES_MAX);
  return imagesByPackage.get(sha256);
}

function readImages(sha256: string): ReleaseImage[] {
  const manifest = packageManifest(sha256);
  const { service, isConfined } = manifest;
  return imagesOfPackage(manifest).map(({ reference, digest }) => ({ service, reference, digest, isConfined }));
}

/** Returns the digests of the images of these packages, and the folders of the packages that are here but unreadable. */
export function digestsOf(packages: Iterable<string>): { digests: Set<string>; unreadable: string[] } {
  const digests = new Set<string>();
  const unreadable = [] as string[];
  for (const sha256 of packages) {
    const images = imagesOf(sha256);
    for (const { digest } of images ?? []) digests.add(digest);
    if (images === undefined && orElse(() => existsSync(packagePath(sha256)), false)) {
      unreadable.push(packagePath(sha256));
    }
  }
  return { digests, unreadable };
}

/** The image's settings of a stored package; undefined if it has no image, or cannot be read. */
export function imageOfPackage(sha256: string): ImageSettings | undefined {
  return orElse(() => programSettings(packageManifest(sha256)).image, undefined);
}
