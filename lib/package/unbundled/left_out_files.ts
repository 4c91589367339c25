import { basename, join, relative } from "node:path";
import { abbreviatedList, orElse } from "../../base/mod.ts";
import { namesIfReadable } from "../../host/sys/mod.ts";
import { foldersOf } from "../format/mod.ts";
import { filesMatching, isInside, kindOf } from "./file_patterns.ts";
import { listOwnFiles } from "./pack_folder.ts";
import type { TreeContent } from "./tree_layout.ts";

const ENV_FILE = /^\.env(?:\.[^/]*)?$/;
/** Matches the names that no program misses. */
const UNNEEDED_NAME =
  /^(?:\.git|\.gitignore|\.gitkeep|\.DS_Store|\.cell|\.idea|\.vscode|__pycache__|\.\w+_cache|.*\.(?:log|pyc|swp))$/;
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
 * Says so if mounted folders have files that Docker would show and the package lacks. The user has to decide: a server
 * that misses its list of logins may start without any, and one that gets a private file may serve it.
 */
export function leftOutProblem(content: TreeContent, folder: string, folders: MountedFolders): string | undefined {
  const { mounted, ignored, isExcluded } = folders;
  const own = [...content.files].filter((path) => isInside(path, folder)).map((path) => relative(folder, path));
  const packedFolders = new Set([...foldersOf(own)].map((name) => join(folder, name)));
  const leftOut = (path: string): string[] => {
    if (content.files.has(path) || content.links.has(path)) return [];
    if (isExcluded(path) || UNNEEDED_NAME.test(basename(path))) return [];
    if (packedFolders.has(path)) return entriesOf(path).flatMap(leftOut);
    return kindOf(path) === "file" || entriesOf(path).length > 0 ? [path] : [];
  };
  const envFiles = [...mounted, ...packedFolders]
    .filter((path) => mounted.some((source) => isInside(path, source)) && !path.includes("/node_modules"))
    .flatMap(entriesOf).filter((path) => ENV_FILE.test(basename(path)));
  // The `.env` beside `cell.toml` holds the service's secrets, which must not be packed.
  const names = [...new Set([...ignored, ...envFiles].flatMap(leftOut))].map((path) => relative(folder, path))
    .filter((name) => !ENV_FILE.test(name)).sort();
  if (names.length === 0) return undefined;
  const list = names.slice(0, SUGGESTED_MAX).map((name) => JSON.stringify(name)).join(", ");
  return `they would lack ${abbreviatedList(names)}, since Cell packs neither what git ignores nor .env. ` +
    `If the image needs them, add to [cell]: files = [${list}]. Otherwise name them in exclude`;
}

/**
 * Returns the value of `files` with which a mounted folder has what git ignores in it, except `.env` files and the
 * names that `files` does not match. The paths are relative to `folder`.
 */
export function ignoredInMount(folder: string, mounted: string): string[] {
  const isNeedless = (path: string): boolean =>
    basename(path) === "node_modules" || UNNEEDED_NAME.test(basename(path)) || ENV_FILE.test(basename(path));
  const ignored: string[] = [];
  listOwnFiles(join(folder, mounted), isNeedless, ignored);
  return ignored.filter((path) => orElse(() => filesMatching(path).length > 0, false))
    .map((path) => relative(folder, path)).sort();
}

function entriesOf(folder: string): string[] {
  return namesIfReadable(folder).map((name) => join(folder, name));
}
