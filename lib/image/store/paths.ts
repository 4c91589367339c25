import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { home, imagesDirectory } from "../../host/home/mod.ts";
import { invalidImage, isDigest, quoted } from "../format/mod.ts";

const VERSION = "v1";
const FOLDERS = ["blobs", "roots", "bases", "partial", "trash"] as const;

/** The store, or one of its folders. It need not exist. */
export function storeFolder(folder: (typeof FOLDERS)[number] | "" = ""): string {
  return join(home(), "images", VERSION, folder);
}

/** Creates the store's folders, unless they exist. */
export function createStore(): void {
  const images = imagesDirectory();
  for (const folder of FOLDERS) mkdirSync(join(images, VERSION, folder), { recursive: true, mode: 0o700 });
}

/** The path for a digest in a folder of the store. Throws INVALID_ARGUMENT for any text but a digest. */
export function pathIn(folder: (typeof FOLDERS)[number], digest: string): string {
  if (!isDigest(digest)) throw invalidImage(`expected a sha256 digest, found ${quoted(digest)}`);
  return join(storeFolder(folder), digest.slice("sha256:".length));
}

/** The file of a blob. It need not exist. Throws like `pathIn`. */
export function blobPath(digest: string): string {
  return pathIn("blobs", digest);
}

/** The folder with the caches of builds. It need not exist. */
export function buildsFolder(): string {
  return join(storeFolder(), "builds");
}
