/**
 * Network managers replace the resolver's files by renaming, but a mount and a Landlock rule both keep referring to the
 * old file. So bubblewrap mounts copies, which the agent rewrites in place. Landlock has no equivalent, so there the
 * agent can only warn.
 */
import {
  constants,
  existsSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { home } from "../home/mod.ts";
import { isWithin, resolvedPath } from "./allowed_path_checks.ts";
import { ownedFile } from "../sys/mod.ts";

/** The files that change with the machine's network. */
export const RESOLVER_FILES = ["/etc/resolv.conf", "/etc/hosts"];
/**
 * The folders into which a symlinked `resolv.conf` points. NetworkManager's is excluded, because it can contain network
 * passwords.
 */
export const RESOLVER_FOLDERS = ["/run/systemd/resolve", "/run/resolvconf"];

/**
 * Updates the copies of the resolver's files. Returns a map from each original's path to its copy. Throws on a disk
 * error.
 */
export function renewResolverCopies(): Record<string, string> {
  const folder = join(home(), "cache", "resolver");
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return Object.fromEntries(RESOLVER_FILES.map((path) => [path, renewCopy(path, join(folder, basename(path)))]));
}

/**
 * Returns the inodes of the resolver's files that need a rule of their own, because no folder in `opened` contains
 * them.
 */
export function resolverInodes(opened: readonly string[]): Record<string, number> {
  const isInFolder = (real: string): boolean =>
    opened.map(resolvedPath).some((folder) => folder !== real && isWithin(real, folder));
  const single = RESOLVER_FILES.filter((path) => !isInFolder(resolvedPath(path)));
  return Object.fromEntries(single.map((path) => [path, inodeOf(path)]));
}

/** The paths that lead to other files than when `resolverInodes` was called. */
export function replacedFiles(inodes: Readonly<Record<string, number>>): string[] {
  return Object.keys(inodes).filter((path) => ![0, inodes[path]].includes(inodeOf(path)));
}

/** Returns a file's inode, or 0 if it is missing. */
function inodeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.ino ?? 0;
}

/** Rewrites `copy` in place and returns it. A missing original leaves it as it is: the network may not be up yet. */
export function renewCopy(original: string, copy: string): string {
  using file = ownedFile(openSync(copy, constants.O_RDWR | constants.O_CREAT, 0o600));
  const content = existsSync(original) ? readFileSync(original) : undefined;
  if (content === undefined || content.equals(readFileSync(copy))) return copy;
  writeFileSync(file.fd, content);
  ftruncateSync(file.fd, content.length);
  return copy;
}
