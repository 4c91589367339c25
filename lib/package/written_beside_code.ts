/** Without a sandbox, as on macOS, a service can write into its own package, which the next release does not see. */
import { existsSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { abbreviatedList, CellError } from "../base/mod.ts";
import { dataDirectory } from "../host/home/mod.ts";
import { allowsLinks, packageManifest, packagePath, serviceFiles } from "./store/mod.ts";

/** Matches the names of what a program makes anew: hidden files, modules, caches, logs and SQLite's journals. */
const DISPENSABLE_NAME = /^(?:\..*|node_modules|__pycache__|cache|te?mp)$|\.(?:log|pid|lock)$|-(?:wal|shm|journal)$/i;

/** Throws FAILED_PRECONDITION if the running release, whose package is `sha256`, has written files beside its code. */
export function assertNothingBesideCode(sha256: string): void {
  const path = packagePath(sha256);
  const manifest = packageManifest(sha256);
  if (manifest.tree === undefined || allowsLinks(path)) return;
  const { folder } = serviceFiles({ path, manifest });
  // The package of an image without mounts has no such folder.
  if (!existsSync(folder)) return;
  const written = [...filesIn(folder)].filter((file) => !Object.hasOwn(manifest.files, relative(path, file)));
  if (written.length === 0) return;
  const names = written.map((file) => relative(folder, file)).sort();
  throw new CellError(
    "FAILED_PRECONDITION",
    `deploying ${manifest.service}: the running release has written ${abbreviatedList(names)} beside its code, ` +
      `where the next release would not find them. Move them from ${folder} to ${dataDirectory(manifest.service)}, ` +
      "and name them in [cell] writable. --force leaves them behind",
  );
}

/** Yields the plain files in and below a folder. It follows no link, so it stays out of the data folder. */
function* filesIn(folder: string): Generator<string, void, void> {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (DISPENSABLE_NAME.test(entry.name)) continue;
    if (entry.isDirectory()) yield* filesIn(join(folder, entry.name));
    else if (entry.isFile()) yield join(folder, entry.name);
  }
}
