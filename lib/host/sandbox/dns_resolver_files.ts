/**
 * Network managers replace the resolver's files by renaming, while a mount and a Landlock rule both hold on to the old file. So
 * bubblewrap mounts copies, which the agent rewrites in place. Landlock has no such means: the agent can only tell the owner.
 */
import {
  closeSync,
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

/** The files that change with the machine's network. */
export const RESOLVER_FILES = ["/etc/resolv.conf", "/etc/hosts"];
/** The folders that a linked `resolv.conf` leads to. NetworkManager's stays out: it can hold the passwords of networks. */
export const RESOLVER_FOLDERS = ["/run/systemd/resolve", "/run/resolvconf"];

/** Brings the copies up to date, and returns them by the paths of their originals. Throws when the disk refuses. */
export function renewResolverCopies(): Record<string, string> {
  const folder = join(home(), "cache", "resolver");
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return Object.fromEntries(RESOLVER_FILES.map((path) => [path, renewCopy(path, join(folder, basename(path)))]));
}

/** The inodes of the resolver's files that are opened one by one, and not by a folder among `opened`. */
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

/** 0 for a missing file. */
function inodeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.ino ?? 0;
}

/** Rewrites `copy` in place and returns it. A missing original leaves it as it is: the network may not be up yet. */
export function renewCopy(original: string, copy: string): string {
  const fd = openSync(copy, constants.O_RDWR | constants.O_CREAT, 0o600);
  try {
    const content = existsSync(original) ? readFileSync(original) : undefined;
    if (content === undefined || content.equals(readFileSync(copy))) return copy;
    writeFileSync(fd, content);
    ftruncateSync(fd, content.length);
    return copy;
  } finally {
    closeSync(fd);
  }
}
