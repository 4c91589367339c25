import { lstatSync, readdirSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { abbreviatedList, orElse } from "../../base/mod.ts";
import type { ServiceConfig } from "../config/mod.ts";
import { exclusionsOf, isInside, matcherOf } from "./file_patterns.ts";
import { listOwnFiles } from "./pack_folder.ts";

/** Matches what build tools write for their own next run. */
const TOOL_STATE =
  /^(?:node_modules|\.?venv|\..*cache|\.(?:turbo|gradle|kotlin|nuxt|svelte-kit|astro|vite|yarn|pnpm-store|wrangler|vinxi)|.*\.(?:tsbuildinfo|d\.ts|log|egg-info|lock)|(?:package|pnpm)-lock\.\w+)$/;
/** The maximum number of paths that are searched in one ignored folder for a file that the build has written. */
const SEARCHED_MAX = 2_000;

/** A build that has run in a folder, and what the package has of that folder. All paths are absolute. */
export interface FinishedBuild {
  readonly folder: string;
  readonly config: Pick<ServiceConfig, "files" | "exclude">;
  readonly beganAt: Date;
  readonly packed: readonly string[];
}

/**
 * Returns a warning if a build has written files that git ignores, and the package has nothing of them. The program
 * would start without its own output, such as `.next`.
 */
export function leftOutOutputWarnings({ folder, config, beganAt, packed }: FinishedBuild): string[] {
  const ignored: string[] = [];
  listOwnFiles(folder, matcherOf(folder, [...exclusionsOf(config.files ?? []), ...config.exclude ?? []]), ignored);
  const names = ignored
    .filter((path) => !TOOL_STATE.test(basename(path)) && !packed.some((file) => isInside(file, path)))
    .filter((path) => hasFileWrittenSince(path, beganAt))
    .map((path) => relative(folder, path)).sort();
  if (names.length === 0) return [];
  return [
    `the build has made ${abbreviatedList(names)}, which is not packed, because .gitignore names it. If the service ` +
    `needs it, add to [cell]: files = [${
      names.map((name) => JSON.stringify(name)).join(", ")
    }]. Otherwise name it in exclude`,
  ];
}

function hasFileWrittenSince(top: string, since: Date): boolean {
  const paths = [top];
  for (let index = 0; index < Math.min(paths.length, SEARCHED_MAX); index++) {
    const path = paths[index]!;
    const stats = lstatSync(path, { throwIfNoEntry: false });
    // The time of change counts, since a build may copy files with their old times of modification.
    if (stats?.isFile() && stats.ctime >= since) return true;
    if (stats?.isDirectory()) paths.push(...orElse(() => readdirSync(path), []).map((name) => join(path, name)));
  }
  return false;
}
