import { existsSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { home } from "../../../host/home/mod.ts";
import { parseImageReference } from "../../../image/format/mod.ts";
import { blobPath, hasBlob, storedImage } from "../../../image/store/mod.ts";
import { imagesOf } from "../../../package/mod.ts";
import type { BackupEntry, BackupStore } from "./store_interface.ts";

/** The part of a backup with the blobs of images from folders and archives. A node can pull other images again. */
export const LOCAL_IMAGES: BackupStore = {
  names: ["images"],

  *entries(): Generator<BackupEntry, void, void> {
    const packages = join(home(), "packages");
    if (!existsSync(join(home(), "images")) || !existsSync(packages)) return;
    yield* [...new Set(readdirSync(packages).flatMap((sha256) => blobsOf(sha256, "local")))].map(blobEntry);
  },

  // The agent checks each blob against its digest before it unpacks it.
  check(): void {},
};

/** The entry of one blob. */
export function blobEntry(digest: string): BackupEntry {
  return { path: relative(home(), blobPath(digest)), source: blobPath(digest), mayGo: true };
}

/** Returns the digests of the stored blobs of a package's images, with or without those from registries. */
export function blobsOf(sha256: string, images: "all" | "local"): string[] {
  return (imagesOf(sha256) ?? []).flatMap((image) => {
    if (images === "local" && parseImageReference(image.reference).kind === "registry") return [];
    const { documents = [], platforms = [] } = storedImage(image.digest) ?? {};
    return [...documents, ...platforms.flatMap(({ layers }) => layers)].map(({ digest }) => digest).filter(hasBlob);
  });
}
