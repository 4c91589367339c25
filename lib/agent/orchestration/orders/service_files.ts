/** Distinguishes a service's own files in `data/` from caches and from the files that Cell has put there. */
import { type Dirent, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { CACHE_TAG, isCacheTag } from "../../../data/watch/mod.ts";
import { errorCode, orElse } from "../../../base/mod.ts";
import { copiesFolder, HERE_SUFFIX, home, hungDisks, isDataDiskMissing, readJson } from "../../../host/home/mod.ts";
import { isLinkIntoPackage, packageManifest, viewSharedAtMs } from "../../../package/mod.ts";

const CACHE_FOLDER = ".cache";
const PYTHON_CACHE = "__pycache__";
/** The runtime's own cache, in a sandbox whose `HOME` is the folder. */
const RUNTIME_CACHE = join(".bun", "install", "cache");
/** Matches the temporary files that `linkFiles` creates and then renames. */
const DRAFT_PATTERN = /^\.draft-\d+$/;
/** The maximum number of folders searched, because the search blocks the agent. */
export const FOLDERS_MAX = 2000;

/**
 * Whether a service has files of its own. Empty folders, sockets and pipes do not count. Returns true in doubt: if a
 * folder is unreadable, too large to search, or on a missing or hung disk. `onFolder` is called before each folder is read.
 */
export function hasData(service: string, onFolder: (path: string) => void = () => {}): boolean {
  // A follower's copy of another node's files does not tie the service to this node.
  if (readJson(join(copiesFolder(), service, "state.json"), ({ role }: { role: string }) => role) === "follower") {
    return false;
  }
  if (hungDisks().has(service)) return true;
  const root = join(home(), "data", service);
  const folders = [root];
  const shownAtMs = viewSharedAtMs(service);
  for (let folder, count = 0; (folder = folders.pop()) !== undefined; count++) {
    if (count === FOLDERS_MAX) return true;
    try {
      onFolder(folder);
      const entries = readdirSync(folder, { withFileTypes: true });
      if (entries.some((entry) => entry.name === CACHE_TAG && entry.isFile()) && isCacheTag(join(folder, CACHE_TAG))) {
        continue;
      }
      for (const entry of entries) {
        const path = join(folder, entry.name);
        if (entry.name === CACHE_FOLDER && !entry.isFile() || path === join(root, RUNTIME_CACHE)) continue;
        if (entry.name === PYTHON_CACHE || entry.name.endsWith(HERE_SUFFIX)) continue;
        if (entry.isDirectory()) folders.push(path);
        else if (isData(entry, path, shownAtMs)) return true;
      }
    } catch (error) {
      // A name that is no UTF-8 does not open under its decoded form.
      if (errorCode(error) !== "ENOENT" || folder.includes("\ufffd")) return true;
    }
  }
  return isDataDiskMissing(service);
}

function isData(entry: Dirent, path: string, shownAtMs: number): boolean {
  if (DRAFT_PATTERN.test(entry.name)) return false;
  if (!entry.isSymbolicLink()) return entry.isFile();
  return !isLinkIntoPackage(path) || orElse(() => isChangedThroughLink(path, shownAtMs), false);
}

/**
 * Whether a packaged file was modified through its link. It is read-only, but root or a service that changes its mode
 * can write it.
 */
function isChangedThroughLink(link: string, shownAtMs: number): boolean {
  const file = statSync(link);
  if (!file.isFile() || file.mtimeMs <= Math.max(shownAtMs, lstatSync(link).mtimeMs)) return false;
  // The service may change the link at any time, so only a file that a manifest lists is read.
  const target = realpathSync(link);
  const [sha256, ...names] = relative(realpathSync(join(home(), "packages")), target).split(sep);
  const packed = packageManifest(sha256!).files[names.join("/")];
  return packed === undefined || Bun.CryptoHasher.hash("sha256", readFileSync(target), "hex") !== packed;
}
