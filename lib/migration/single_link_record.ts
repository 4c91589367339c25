/** Cell 0.2.0 had one record of links for each data folder: a package's hash and its names, separated by NUL. */
import { lstatSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../base/mod.ts";
import { HERE_SUFFIX, hungDiskAt, hungDiskOf, ownersOf } from "../host/home/mod.ts";
import { namesIfReadable, syncPath } from "../host/sys/mod.ts";
import { writeLinkRecord } from "../package/mod.ts";

const FILE = `.shown${HERE_SUFFIX}`;

/**
 * Lists the services whose data folders have such a record. A service controls its folder, and could make the agent
 * follow a link. So the record must be a regular file, and the service must not run.
 */
export function servicesWithLinkRecord(root: string): string[] {
  if (hungDiskAt(join(root, "data"))) return [];
  return namesIfReadable(join(root, "data")).filter((service) =>
    !hungDiskOf(service) && orElse(() => lstatSync(join(root, "data", service, FILE)).isFile(), false) &&
    ownersOf(service).length === 0
  );
}

/** Replaces the record by that of its package, so that the next release removes the links that it does not need. */
export function migrateLinkRecord(root: string, service: string): void {
  const folder = join(root, "data", service);
  const [sha256 = "", ...names] = readFileSync(join(folder, FILE), "utf8").split("\0");
  if (/^[0-9a-f]{64}$/.test(sha256)) {
    const records = writeLinkRecord(folder, sha256, { names, seeds: {} });
    for (const path of [records, folder]) syncPath(path);
  }
  rmSync(join(folder, FILE));
}
