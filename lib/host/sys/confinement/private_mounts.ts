import { closeSync, openSync, readFileSync } from "node:fs";
import { systemCall } from "../ffi/system_call.ts";

// The constants of linux/sched.h, linux/fcntl.h and linux/mount.h.
const CLONE_NEWNS = 0x20000;
const AT_EMPTY_PATH = 0x1000;
const MS_BIND = 0x1000;
const MS_PRIVATE = 0x40000;
const MOUNT_ATTR_RDONLY = 1n;
const SET_GROUP_BY_DESCRIPTORS = 0x100 | 0x40 | 0x4; // MOVE_MOUNT_SET_GROUP | _T_EMPTY_PATH | _F_EMPTY_PATH

/** A folder that appears read-only in place of another. */
export interface FolderMount {
  readonly source: string;
  readonly target: string;
}

/**
 * Gives this thread, and the program that it executes, a mount namespace with `mounts`. All other mounts still propagate
 * to and from the machine, if the machine shares them. Needs CAP_SYS_ADMIN and Linux 5.15, and throws without them.
 */
export function mountPrivately(mounts: readonly FolderMount[]): void {
  using files = new DisposableStack();
  const open = (path: string): number => files.adopt(openSync(path, "r"), closeSync);
  const text = (path: string): Buffer => Buffer.from(`${path}\0`);
  const points = new Set(mounts.flatMap(({ target }) => sharedMountAbove(target) ?? []));
  const peers = new Map([...points].map((point) => [point, open(point)]));
  systemCall("making a mount namespace", "unshare", CLONE_NEWNS);
  // A shared mount would pass the new mounts on to the machine, so it leaves its peer group while they are made.
  for (const point of points) systemCall(`making ${point} private`, "mount", 0, text(point), 0, MS_PRIVATE);
  const readOnly = BigUint64Array.of(MOUNT_ATTR_RDONLY, 0n, 0n, 0n);
  for (const { source, target } of mounts) {
    const attempted = `mounting ${source} at ${target}`;
    systemCall(attempted, "mount", text(source), text(target), 0, MS_BIND);
    systemCall(attempted, "mount_setattr", open(target), text(""), AT_EMPTY_PATH, readOnly, readOnly.byteLength);
  }
  for (const [point, peer] of peers) {
    systemCall(`sharing ${point} again`, "move_mount", peer, text(""), open(point), text(""), SET_GROUP_BY_DESCRIPTORS);
  }
}

/** The point of the mount that holds `path`, if that mount has a peer group. */
function sharedMountAbove(path: string): string | undefined {
  using files = new DisposableStack();
  const fd = files.adopt(openSync(path, "r"), closeSync);
  const [, id] = /^mnt_id:\s(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, "utf8")) ?? [];
  const line = readFileSync("/proc/self/mountinfo", "utf8").split("\n").find((line) => line.startsWith(`${id} `));
  if (line === undefined) throw new Error(`the mount of ${path} is not listed, as in a chroot`);
  if (!/ shared:\d+ /.test(line)) return undefined;
  return line.split(" ")[4]!.replace(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
}
