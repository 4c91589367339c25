import { join } from "node:path";
import { displayPath } from "../../host/sys/mod.ts";
import { projectRootOf } from "../../host/file_trust/mod.ts";
import { expansionFileOf } from "../../schema/typescript/mod.ts";
import { LOCK_FILE } from "./text_digest.ts";

/** The outcome of `expand`. Paths are absolute. */
export interface ExpandReport {
  /** The requested files or, if none were named, the project's files that have tags. */
  files: string[];
  /** The macros that were called and changed something, in the order of the calls. */
  expanded: { file: string; type: string; macro: string; properties: string[]; files: string[] }[];
  /** Every file with new content, declarations and lock included. */
  written: string[];
  /** The generated files that were deleted because no tag produces them any more. */
  removed: string[];
  /** With `update`: how the written files differ from the former ones, as lines of a unified diff. */
  difference: string[];
  warnings: string[];
}

/**
 * Formats the output of `cell expand`: a line for each changed file, and no lines if nothing changed. If a macro has a
 * line, the lock file and the declaration file that it changed get none.
 */
export function reportLines({ expanded, written, removed }: ExpandReport): string[] {
  const told = new Set(expanded.flatMap(({ file, properties, files }) => [
    ...files,
    join(projectRootOf(file) ?? "", LOCK_FILE),
    properties.length === 0 ? undefined : expansionFileOf(file),
  ]));
  return [
    ...expanded.flatMap(({ type, macro, properties, files }) => [
      ...(properties.length === 0 ? [] : [`${type}: ${properties.join(", ")} from ${macro}`]),
      ...files.map((path) => `${displayPath(path)}: from ${macro}`),
    ]),
    ...written.filter((path) => !told.has(path)).map((path) => `${displayPath(path)}: written`),
    ...removed.map((path) => `${displayPath(path)}: removed`),
  ];
}
