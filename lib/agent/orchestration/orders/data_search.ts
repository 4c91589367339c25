/**
 * Searches a service's folder for data: anything that its package did not put there, and that is not disposable. Empty
 * folders, sockets and pipes do not count. An unreadable folder, and one on a missing or hung disk, count as data.
 */
import { lstatSync, readFileSync, realpathSync, statSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { errorCode, MIB, orElse } from "../../../base/mod.ts";
import { namesIn, openToRead, statusOf } from "../../../data/changes/mod.ts";
import { databaseOf, PathFilter } from "../../../data/watch/mod.ts";
import {
  copiesFolder,
  HERE_SUFFIX,
  home,
  hungDiskAt,
  hungDiskOf,
  isDataDiskMissing,
  readJson,
} from "../../../host/home/mod.ts";
import { joinPath, systemPath } from "../../../host/sys/file_events/mod.ts";
import { FILLED_FILE, isLinkIntoPackage, packageManifest, viewSharedAtMs } from "../../../package/mod.ts";

/** A larger copy of a packed file counts as data, because comparing it would block the agent. */
const SEED_BYTES_MAX = 4 * MIB;

/** The files of a service that are no data. */
export interface DataRules {
  /** The patterns of `[cell] disposable`. */
  readonly disposable: readonly string[];
  /** The SHA-256 of each packed file that is copied into a writable path, by that path. */
  readonly seeds: Readonly<Record<string, string>>;
}

/** The search of one service's folder. All paths are relative to that folder. */
export class DataSearch {
  /** The paths that `steps` examines before all others. */
  readonly changed = new Set<string>();
  /** Ends in a dot, so that a link to another disk is followed. */
  readonly root: string;
  readonly #filter: PathFilter;

  /** `onFolder` is called before each folder is read. */
  constructor(readonly service: string, readonly rules: DataRules, private readonly onFolder?: (path: string) => void) {
    this.root = `${join(home(), "data", service)}/.`;
    this.#filter = new PathFilter(rules.disposable);
  }

  /** Whether a path is disposable, or one of Cell's own files. The logs of a disposable database go with it. */
  ignores(path: string, isFolder: boolean): boolean {
    return path.endsWith(HERE_SUFFIX) || path === FILLED_FILE || this.#filter.isTagged("") ||
      this.#filter.ignores(path, isFolder) || (!isFolder && this.#filter.ignores(databaseOf(path) ?? path, false));
  }

  /** Returns the first path with data in or below `changed` and `paths`, or null. Yields after each path. */
  *steps(paths: string[]): Generator<undefined, string | null, void> {
    const { service, changed } = this;
    const stateFile = join(copiesFolder(), service, "state.json");
    const role = hungDiskAt(stateFile) ? undefined : readJson(stateFile, ({ role }: { role: string }) => role);
    // A follower's copy of another node's files does not tie the service to this node.
    if (role === "follower") return null;
    if (hungDiskOf(service)) return "";
    const shownAtMs = viewSharedAtMs(service);
    for (let next = 0; changed.size > 0 || next < paths.length; yield) {
      const [path = paths[next++]!] = changed;
      // A folder above a changed path may have become a cache.
      for (let end = changed.delete(path) ? 0 : -1; end >= 0; end = path.indexOf("/", end + 1)) {
        this.#filter.readTag(path.slice(0, end), joinPath(this.root, path.slice(0, end)));
      }
      try {
        if (this.#examine(path, paths, shownAtMs)) return path;
      } catch (error) {
        if (errorCode(error) !== "ENOENT") return path;
      }
    }
    return isDataDiskMissing(service) ? "" : null;
  }

  /** Returns whether a path is data. Appends the entries of a folder to `paths`. */
  #examine(path: string, paths: string[], shownAtMs: number): boolean {
    const location = joinPath(this.root, path);
    const found = statusOf(location);
    if (found === undefined || (path !== "" && this.ignores(path, !found.isFile()))) return false;
    if (found.isSymbolicLink()) {
      return !isLinkIntoPackage(systemPath(location)) || orElse(() => isChangedThroughLink(location, shownAtMs), false);
    }
    if (found.isFile()) {
      if (!Object.hasOwn(this.rules.seeds, path) || found.size > SEED_BYTES_MAX) return true;
      using file = openToRead(location);
      return Bun.CryptoHasher.hash("sha256", readFileSync(file.fd), "hex") !== this.rules.seeds[path];
    }
    if (!found.isDirectory()) return false;
    this.onFolder?.(path);
    this.#filter.readTag(path, location);
    if (!this.#filter.isTagged(path)) { for (const name of namesIn(location)) paths.push(joinPath(path, name)); }
    return false;
  }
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
