import type { UnprotectedFile } from "../capture/mod.ts";

const RECORDED_PATHS_MAX = 100;

/** The unprotected files of one state of a backup. The state has an older version of each, or none. */
export interface LackingFiles {
  readonly count: number;
  /** The first paths in sorted order. */
  readonly paths: string[];
}

/** Says that the states from `timeMs` on lack these files. */
export interface LackingSince extends LackingFiles {
  readonly timeMs: number;
}

/** Counts the files, and keeps a bounded number of their paths. */
export function lackingFilesOf(files: readonly UnprotectedFile[]): LackingFiles {
  const paths = files.map(({ path }) => path.toWellFormed()).sort();
  return { count: paths.length, paths: paths.slice(0, RECORDED_PATHS_MAX) };
}

/** Validates stored JSON. Returns undefined if it is absent or malformed. */
export function parseLackingFiles(json: unknown): LackingFiles | undefined {
  const { count, paths } = Object(json);
  const hasPaths = Array.isArray(paths) && paths.every((path) => typeof path === "string");
  return hasPaths && Number.isSafeInteger(count) && count >= paths.length ? { count, paths } : undefined;
}

/** Names up to `shownMax` of the files: "a.db, b.db and 12 more". */
export function lackingText({ count, paths }: LackingFiles, shownMax: number): string {
  const shown = paths.slice(0, shownMax);
  return shown.join(", ") + (count > shown.length ? ` and ${count - shown.length} more` : "");
}
