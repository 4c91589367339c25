import { lstatSync, realpathSync, statfsSync, type Stats, statSync } from "node:fs";
import { release } from "node:os";
import { dirname } from "node:path";
import { effectiveUserId } from "../sys/mod.ts";
import { describeUser, hasOnly } from "./user_accounts.ts";
import { orElse, shellText, succeeds } from "../../base/mod.ts";

const ROOT = 0;
/** Masks for the permission bits of the group and of others. */
const WRITING = 0o022;
const ENTERING = 0o011;
const FOR_GROUP = 0o070;
const FOR_OTHERS = 0o007;
const STICKY = 0o1000;
/** The statfs(2) type of 9P, the file system through which WSL mounts Windows drives. */
const SHARED_BY_WINDOWS = 0x01021997;

/** The reason why a file or folder is not trusted. */
export interface Objection {
  /** The reason, as a clause that ends a sentence. */
  readonly why: string;
  /** A shell command that would make the path trusted; undefined if no single command can. */
  readonly remedy?: string | undefined;
}

/** The result of the trust check of an existing file or folder. */
export interface InspectedPath {
  /** Why the path is not trusted; undefined if it is trusted. */
  readonly objection: Objection | undefined;
  /** Whether the path belongs to a trusted user. */
  readonly isOwn: boolean;
}

/** Returns the trusted users for a source file or folder: the current user, root, and the source's owner. */
export function usersThatCount(source: string): ReadonlySet<number> {
  const users = new Set([effectiveUserId(), ROOT]);
  // If `stat` fails, there is no owner to trust.
  succeeds(() => users.add(statSync(source).uid));
  return users;
}

/** Checks whether a path is trusted. Returns undefined if it does not exist or this user cannot access it. */
export function inspectPath(path: string, users: ReadonlySet<number>): InspectedPath | undefined {
  // This fails for a symlink loop, an inaccessible folder, or a file that was removed meanwhile.
  return orElse(() => {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats && { objection: objectionTo(path, stats, users), isOwn: users.has(stats.uid) };
  }, undefined);
}

function objectionTo(path: string, stats: Stats, users: ReadonlySet<number>): Objection | undefined {
  if (!users.has(stats.uid)) return { why: `it belongs to ${describeUser(stats.uid)}` };
  if (isOnDriveOfWindows(path)) return undefined;
  const folders = lstatSync(path).isSymbolicLink() ? [dirname(path), dirname(realpathSync(path))] : [dirname(path)];
  const folder = folders.find((one) => isOpen(one, statSync(one), users));
  if (isOpen(path, stats, users)) return { why: "others can write it", remedy: closing(folder ?? path, users) };
  return folder === undefined ? undefined : { why: `others can write ${folder}`, remedy: closing(folder, users) };
}

/**
 * Returns the command that removes others' write access to a folder tree; undefined for a folder that is meant to be
 * shared, like /tmp.
 */
function closing(path: string, users: ReadonlySet<number>): string | undefined {
  const { uid, mode } = statSync(path);
  return users.has(uid) && (mode & STICKY) === 0 ? `chmod -R go-w ${shellText(path)}` : undefined;
}

/** Returns the warning for a skipped path, with the reason and any command that fixes it. */
export function describeRefusal(path: string, { why, remedy }: Objection): string {
  return `${path} is passed over: ${why}${remedy === undefined ? "" : `. Close it to others: ${remedy}`}`;
}

/** Whether a path is on a Windows drive under WSL, where modes are meaningless: every file appears world-writable. */
function isOnDriveOfWindows(path: string): boolean {
  return /microsoft/i.test(release()) && statfsSync(path).type === SHARED_BY_WINDOWS;
}

/** Whether anybody but these users can put files into a folder. */
export function canOthersAddTo(folder: string, users: ReadonlySet<number>): boolean {
  return isOpen(folder, statSync(folder), users) && !isOnDriveOfWindows(folder);
}

/** Whether a folder is shared: somebody other than its owner and `users` can create files in it. */
export function isShared(folder: string, users: ReadonlySet<number>): boolean {
  return canOthersAddTo(folder, new Set([...users, statSync(folder).uid]));
}

/** Whether anybody but these users can write a file, or put files into a folder. */
function isOpen(path: string, stats: Stats, users: ReadonlySet<number>): boolean {
  return (!users.has(stats.uid) || isGranted(WRITING, stats, users)) && !isOutOfReach(path, users);
}

/** Whether an ancestor folder admits only these users, so that the path's own mode does not matter. */
function isOutOfReach(path: string, users: ReadonlySet<number>): boolean {
  for (let folder = dirname(realpathSync(path));; folder = dirname(folder)) {
    const stats = statSync(folder);
    if (users.has(stats.uid) && !isGranted(ENTERING, stats, users)) return true;
    if (folder === dirname(folder)) return false;
  }
}

/** Whether a mode gives a right to anybody but the owner and these users. */
function isGranted(right: number, { gid, mode }: Stats, users: ReadonlySet<number>): boolean {
  return (mode & right & FOR_OTHERS) !== 0 || ((mode & right & FOR_GROUP) !== 0 && !hasOnly(gid, users));
}
