import { statSync } from "node:fs";
import { relative } from "node:path";
import { CellError, counted, formatSize } from "../../base/mod.ts";
import { PACKAGE_BYTES_MAX, PACKAGE_FILES_MAX } from "../format/mod.ts";
import type { TreeContent } from "./tree_layout.ts";

/** The maximum number of names that a message lists. */
const NAMES_LISTED_MAX = 6;
/** Matches the npm or Python package in a relative path, or else its first name. */
const PART = /^.*?node_modules\/(?:(?:@[^/]+|\.pnpm)\/)?[^/]+|^.*?site-packages\/[^/]+|^(?:\.\.\/)*[^/]+/s;

/** Throws RESOURCE_EXHAUSTED, naming the largest parts, if the files exceed the limits of a package. */
export function assertSize(content: TreeContent, folder: string): void {
  const { files } = content;
  const bytes = files.values().reduce((sum, file) => sum + content.describe(file).length, 0);
  if (bytes <= PACKAGE_BYTES_MAX && files.size < PACKAGE_FILES_MAX) return;
  throw new CellError(
    "RESOURCE_EXHAUSTED",
    `packing ${folder}: it needs ${files.size} files with ${formatSize(bytes)}, and a package holds at most ` +
      `${PACKAGE_FILES_MAX} files with ${formatSize(PACKAGE_BYTES_MAX)}. ` +
      largestParts(files, folder, bytes > PACKAGE_BYTES_MAX ? "bytes" : "files"),
  );
}

/** Returns the sentences that name the largest parts of `folder`, and the key that leaves them out. */
export function largestParts(files: Iterable<string>, folder: string, unit: "bytes" | "files"): string {
  const sizes = new Map<string, number>();
  for (const file of files) {
    const [part] = PART.exec(relative(folder, file))!;
    sizes.set(part, (sizes.get(part) ?? 0) + (unit === "bytes" ? statSync(file).size : 1));
  }
  const largest = [...sizes].sort(([, a], [, b]) => b - a)
    .map(([part, size]) => `${part} (${unit === "bytes" ? formatSize(size) : counted(size, "file")})`);
  return `The largest are ${listed(largest)}. Leave out what the service does not need: [cell] exclude = ["FOLDER"]`;
}

/** The first few of these names. */
export function listed(names: readonly string[]): string {
  return names.slice(0, NAMES_LISTED_MAX).join(", ") + (names.length > NAMES_LISTED_MAX ? ", ..." : "");
}
