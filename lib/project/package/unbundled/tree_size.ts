import { statSync } from "node:fs";
import { CellError, formatSize } from "../../../base/mod.ts";
import { PACKAGE_BYTES_MAX, PACKAGE_FILES_MAX } from "../format/package_limits.ts";
import { packageNameOf } from "./npm_packages.ts";
import type { TreeContent } from "./tree_layout.ts";

/** The maximum number of names that a message lists. */
const NAMES_LISTED_MAX = 6;

/** Throws RESOURCE_EXHAUSTED, naming the largest parts, if the files exceed the limits of a package. */
export function assertSize({ files }: TreeContent, source: string): void {
  const sizes = new Map<string, number>();
  for (const file of files) sizes.set(packageNameOf(file), (sizes.get(packageNameOf(file)) ?? 0) + statSync(file).size);
  const bytes = sizes.values().reduce((sum, size) => sum + size, 0);
  if (bytes <= PACKAGE_BYTES_MAX && files.size < PACKAGE_FILES_MAX) return;
  const largest = [...sizes].sort(([, a], [, b]) => b - a).map(([name, size]) => `${name} (${formatSize(size)})`);
  throw new CellError(
    "RESOURCE_EXHAUSTED",
    `packing ${source}: it needs ${files.size} files with ${formatSize(bytes)}, and a package holds at most ` +
      `${PACKAGE_FILES_MAX} files with ${formatSize(PACKAGE_BYTES_MAX)}. The largest are ${listed(largest)}.`,
  );
}

/** The first few of these names. */
export function listed(names: readonly string[]): string {
  return names.slice(0, NAMES_LISTED_MAX).join(", ") + (names.length > NAMES_LISTED_MAX ? ", ..." : "");
}
