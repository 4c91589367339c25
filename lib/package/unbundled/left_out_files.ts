import { readdirSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { abbreviatedList, orElse } from "../../base/mod.ts";
import { foldersOf } from "../format/mod.ts";
import { isInside, kindOf } from "./file_patterns.ts";
import type { TreeContent } from "./tree_layout.ts";

const ENV_FILE = /^\.env(?:\..*)?$/;
/** Matches the names that no program misses. */
const UNNEEDED_NAME = /^(?:\.git|\.gitignore|\.gitkeep|\.DS_Store|__pycache__)$/;
/** The maximum number of paths in the suggested line. The next deploy names the others. */
const SUGGESTED_MAX = 20;

/** The mounted folders of a service. All paths are absolute. */
interface MountedFolders {
  readonly mounted: readonly string[];
  /** The files and folders in them that git ignores. */
  readonly ignored: readonly string[];
  /** Whether the user has asked to leave a path out. */
  readonly isExcluded: (path: string) => boolean;
}

/**
 * Returns a warning if mounted folders have files that Docker would show and the package lacks. A server that misses
 * its list of logins may start without any.
 */
export function leftOutWarnings(content: TreeContent, folder: string, folders: MountedFolders): string[] {
  const { mounted, ignored, isExcluded } = folders;
  const own = [...content.files].filter((path) => isInside(path, folder)).map((path) => relative(folder, path));
  const packedFolders = new Set([...foldersOf(own)].map((name) => join(folder, name)));
  const leftOut = (path: string): string[] => {
    if (content.files.has(path) || content.links.has(path)) return [];
    if (isExcluded(path) || UNNEEDED_NAME.test(basename(path))) return [];
    if (packedFolders.has(path)) return entriesOf(path).flatMap(leftOut);
    return kindOf(path) === "file" || entriesOf(path).length > 0 ? [path] : [];
  };
  // The `.env` beside `cell.toml` holds the service's secrets, which must not be packed.
  const envFiles = [...mounted, ...packedFolders]
    .filter((path) => mounted.some((source) => isInside(path, source)) && !path.includes("/node_modules"))
    .flatMap(entriesOf).filter((path) => ENV_FILE.test(basename(path)) && dirname(path) !== folder);
  const names = [...new Set([...ignored, ...envFiles].flatMap(leftOut))].map((path) => relative(folder, path)).sort();
  if (names.length === 0) return [];
  const list = names.slice(0, SUGGESTED_MAX).map((name) => JSON.stringify(name)).join(", ");
  return [
    `The mounts leave out ${abbreviatedList(names)}, since Cell packs neither what git ignores nor .env. ` +
    `If the image needs them, add to [cell]: files = [${list}]. Otherwise name them in exclude`,
  ];
}

function entriesOf(folder: string): string[] {
  return orElse(() => readdirSync(folder), []).map((name) => join(folder, name));
}
