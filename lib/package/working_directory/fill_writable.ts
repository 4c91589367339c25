import { dirname, join } from "node:path";
import { jsonIfReadable } from "../../host/sys/mod.ts";
import type { Package } from "../store/mod.ts";
import type { LinkedFolder } from "./linked_folder.ts";

/**
 * The file that lists the paths of `[cell] writable` that were filled. It is copied, so that a file which the service has
 * deleted stays deleted after a failover or a restore.
 */
export const FILLED_FILE = ".cell-filled";
const FILLED_VERSION = 1;

/**
 * Creates the writable paths of a package in `folder`, and copies their initial contents. A path of `[cell] writable` is
 * filled once, or again if a release without that setting has linked its files there since.
 */
export function fillWritable(
  folder: LinkedFolder,
  { path, manifest: { tree } }: Package,
  links: "replace links" | "keep links",
): void {
  const { writable = {}, declared = [] } = tree ?? {};
  const filled = jsonIfReadable(join(folder.path, FILLED_FILE), ({ paths }: { paths: string[] }) => [...paths]) ?? [];
  const isAt = (name: string, top: string): boolean => name === top || name.startsWith(`${top}/`);
  const settled = declared.filter((top) =>
    filled.includes(top) && !Object.keys(writable).some((name) => isAt(name, top) && folder.isLink(name))
  );
  for (const [name, seed] of Object.entries(writable)) {
    const top = settled.find((top) => isAt(name, top));
    if ((top !== undefined && top !== name) || (links === "keep links" && folder.isLink(name))) continue;
    if (seed === "") folder.unlink(name);
    if (seed && top === undefined) folder.copy(name, join(path, seed));
    else folder.makeFolder(seed === null ? name : dirname(name));
  }
  const fresh = declared.filter((top) => !filled.includes(top));
  if (fresh.length === 0) return;
  folder.write(FILLED_FILE, JSON.stringify({ version: FILLED_VERSION, paths: [...filled, ...fresh] }));
}
