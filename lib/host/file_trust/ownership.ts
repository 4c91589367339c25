import { lstatSync, realpathSync, statfsSync, type Stats, statSync } from "node:fs";
import { release } from "node:os";
import { dirname } from "node:path";
import { effectiveUserId } from "../sys/mod.ts";
import { describeUser, hasOnly } from "./user_accounts.ts";

const ROOT = 0;
/** The bits of a mode that give the group and others a right. */
const WRITING = 0o022;
const ENTERING = 0o011;
const FOR_GROUP = 0o070;
const FOR_OTHERS = 0o007;
const STICKY = 0o1000;
/** By statfs(2): 9P, through which WSL shows the drives of Windows. */
const SHARED_BY_WINDOWS = 0x01021997;

/** Why a file or folder does not count. */
export interface Objection {
  /** The end of a sentence. */
  readonly why: string;
  /** The command that makes it count; undefined if it takes more than a command. */
  readonly remedy?: string | undefined;
}

/** A file or folder that is there. */
export interface InspectedPath {
  /** Undefined if it counts. */
  readonly objection: Objection | undefined;
  /** Whether it belongs to one of the users that count. */
  readonly isOwn: boolean;
}

/** The users whose files count for a source file or folder: this one, root, and its owner. */
export function usersThatCount(source: string): ReadonlySet<number> {
  const users = new Set([effectiveUserId(), ROOT]);
  try {
    users.add(statSync(source).uid);
  } catch {
    // What cannot be looked at has no owner whose word would count.
  }
  return users;
}

/** Looks at a path; undefined if nothing is there that this user can reach. */
export function inspectPath(path: string, users: ReadonlySet<number>): InspectedPath | undefined {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats && { objection: objectionTo(path, stats, users), isOwn: users.has(stats.uid) };
  } catch {
    // A link in a circle, a folder that is closed to this user, or removed meanwhile.
    return undefined;
  }
}

function objectionTo(path: string, stats: Stats, users: ReadonlySet<number>): Objection | undefined {
  if (!users.has(stats.uid)) return { why: `it belongs to ${describeUser(stats.uid)}` };
  if (isOnDriveOfWindows(path)) return undefined;
  const folders = lstatSync(path).isSymbolicLink() ? [dirname(path), dirname(realpathSync(path))] : [dirname(path)];
  const folder = folders.find((one) => isOpen(one, statSync(one), users));
  if (isOpen(path, stats, users)) return { why: "others can write it", remedy: closing(folder ?? path, users) };
  return folder === undefined ? undefined : { why: `others can write ${folder}`, remedy: closing(folder, users) };
}

/** How to close a folder, with all that is in it, to others; undefined where it is shared on purpose, as /tmp is. */
function closing(path: string, users: ReadonlySet<number>): string | undefined {
  const { uid, mode } = statSync(path);
  return users.has(uid) && (mode & STICKY) === 0 ? `chmod -R go-w ${path}` : undefined;
}

/** Says of a path that it is passed over, why, and what to do if a command is enough. */
export function describeRefusal(path: string, { why, remedy }: Objection): string {
  return `${path} is passed over: ${why}${remedy === undefined ? "" : `. Close it to others: ${remedy}`}`;
}

/** Whether WSL made the modes up: every file there is open to everybody, also the projects of a single user. */
function isOnDriveOfWindows(path: string): boolean {
  return /microsoft/i.test(release()) && statfsSync(path).type === SHARED_BY_WINDOWS;
}

/** Whether anybody but these users can put files into a folder. */
export function canOthersAddTo(folder: string, users: ReadonlySet<number>): boolean {
  return isOpen(folder, statSync(folder), users) && !isOnDriveOfWindows(folder);
}

/** Whether a folder is for several users: more than its owner and these can put files into it. */
export function isShared(folder: string, users: ReadonlySet<number>): boolean {
  return canOthersAddTo(folder, new Set([...users, statSync(folder).uid]));
}

/** Whether anybody but these users can write a file, or put files into a folder. */
function isOpen(path: string, stats: Stats, users: ReadonlySet<number>): boolean {
  return (!users.has(stats.uid) || isGranted(WRITING, stats, users)) && !isOutOfReach(path, users);
}

/** Whether a folder above a file or folder lets only these users in: then its own mode opens it to nobody else. */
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
