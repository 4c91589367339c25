import { chmodSync, closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { systemCall } from "../ffi/system_call.ts";
import { cString } from "../ffi/c_string.ts";

// The constants of linux/mount.h.
const MS_RDONLY = 1;
const MS_NOSUID = 2;
const MS_NODEV = 4;
const MS_NOEXEC = 8;
const MS_REMOUNT = 32;
const MS_BIND = 4096;
const MS_REC = 16384;
const MS_PRIVATE = 0x40000;
const AT_FDCWD = -100;
const AT_RECURSIVE = 0x8000;

/** Covers /proc with a new one. The kernel lets an inner sandbox mount its own only if a /proc without covers exists. */
export function mountProc(): void {
  systemCall(
    "mounting /proc",
    "mount",
    cString("proc"),
    cString("/proc"),
    cString("proc"),
    MS_NOSUID | MS_NODEV | MS_NOEXEC,
  );
}

/** Mounts sysfs or a hierarchy of control groups read-only, as the namespaces of this process show it. */
export function mountKernelFiles(type: "sysfs" | "cgroup" | "cgroup2", point: string, options: string = ""): void {
  const flags = MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC;
  systemCall(`mounting ${type}`, "mount", cString(type), cString(point), cString(type), flags, cString(options));
}

/**
 * Mounts a writable view of the `lowers`, the topmost first, below the new folder `scratch`. Returns the view's path.
 * The changes go into `upper` of the folder `kept`, which a later overlay may use again. Without `kept` they go into
 * `scratch`, and are never synced. Needs Linux 5.11.
 */
export function mountOverlay(lowers: readonly string[], scratch: string, kept?: string): string {
  const upper = join(kept ?? scratch, "upper");
  const work = join(kept ?? scratch, "work");
  const view = join(scratch, "view");
  for (const folder of [upper, work, view]) mkdirSync(folder, { recursive: true });
  using files = new DisposableStack();
  // The options name descriptors, because commas and colons in a path would separate them.
  const named = (path: string): string => `/proc/self/fd/${files.adopt(openSync(path, "r"), closeSync)}`;
  const folders = `lowerdir=${lowers.map(named).join(":")},upperdir=${named(upper)},workdir=${named(work)}`;
  // With an index, the kernel refuses kept changes after their image was unpacked anew.
  const options = cString(`userxattr,index=off,${kept === undefined ? "volatile," : ""}${folders}`);
  systemCall(
    `mounting an overlay at ${view}`,
    "mount",
    cString("overlay"),
    cString(view),
    cString("overlay"),
    0,
    options,
  );
  // The kernel closes this folder to everybody, which would fail a copy of the home.
  if (kept !== undefined) chmodSync(join(work, "work"), 0o700);
  return view;
}

/** Makes an overlay read-only, with all bind mounts of it. */
export function makeMountReadOnly(point: string): void {
  systemCall(`making ${point} read-only`, "mount", 0, cString(point), 0, MS_REMOUNT | MS_RDONLY);
}

/** Makes a mount read-only with all mounts below it, and keeps later ones out, which would be writable. Needs Linux 5.12. */
export function freezeMounts(point: string): void {
  const settings = BigUint64Array.from([MS_RDONLY, 0, MS_PRIVATE, 0], BigInt);
  systemCall(
    "making it read-only",
    "mount_setattr",
    AT_FDCWD >>> 0,
    cString(point),
    AT_RECURSIVE,
    settings,
    settings.byteLength,
  );
}

/** Shows `source` at `target`, with the mounts below it. The new mount is read-only if the mount of `source` is. */
export function bindMount(source: string, target: string): void {
  systemCall("making a bind mount", "mount", cString(source), cString(target), 0, MS_BIND | MS_REC);
}
