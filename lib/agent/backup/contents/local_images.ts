import { existsSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { home } from "../../../host/home/mod.ts";
import { parseImageReference } from "../../../image/format/mod.ts";
import { blobPath, hasBlob, storedImage } from "../../../image/store/mod.ts";
import { imagesOf } from "../../images/mod.ts";
import type { BackupEntry, BackupStore } from "./store_interface.ts";

/** The part of a backup with the blobs of images from folders and archives. A node can pull other images again. */
export const LOCAL_IMAGES: BackupStore = {
  names: ["images"],

  *entries(): Generator<BackupEntry, void, void> {
    const packages = join(home(), "packages");
    if (!existsSync(join(home(), "images")) || !existsSync(packages)) return;
    for (const digest of new Set(readdirSync(packages).flatMap(localBlobsOf))) {
      yield { path: relative(home(), blobPath(digest)), source: blobPath(digest), mayGo: true };
    }
  },

  // The agent checks each blob against its digest before it unpacks it.
  check(): void {},
};

function localBlobsOf(sha256: string): string[] {
  return (imagesOf(sha256) ?? []).flatMap((image) => {
    if (parseImageReference(image.reference).kind === "registry") return [];
    const { documents = [], platforms = [] } = storedImage(image.digest) ?? {};
    return [...documents, ...platforms.flatMap(({ layers }) => layers)].map(({ digest }) => digest).filter(hasBlob);
  });
}
