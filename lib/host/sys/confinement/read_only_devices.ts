import { closeSync, fstatSync, openSync, readFileSync, statSync } from "node:fs";
import { orElse } from "../../../base/mod.ts";
import { systemCall } from "../ffi/system_call.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { redirect } from "../files/redirect_descriptor.ts";
import { effectiveUserId } from "../process/effective_user.ts";

const NULL_DEVICE = "/dev/null";
const STANDARD_DESCRIPTORS = [0, 1, 2];
const CAP_SYS_ADMIN = 1n << 21n;
// The constants of linux/sched.h and linux/mount.h.
const CLONE_NEWNS = 0x20000;
const REMOUNT_READ_ONLY = 1 | 32 | 4096; // MS_RDONLY | MS_REMOUNT | MS_BIND
/** A remount clears these flags unless it repeats them. */
const MOUNT_FLAGS: { readonly [option: string]: number } = { nosuid: 2, nodev: 4, noexec: 8 };

/** Whether this process is root and owns the machine's devices. An owner needs no capability to change their modes. */
export function ownsDevices(): boolean {
  return process.platform === "linux" && effectiveUserId() === 0 && statSync(NULL_DEVICE).uid === 0;
}

/** Whether this process has the capability that mounting needs. Root in a container mostly lacks it. */
export function canMount(): boolean {
  const [, bits = "0"] = /^CapEff:\s(\w+)$/m.exec(textIfReadable("/proc/self/status") ?? "") ?? [];
  return (BigInt(`0x${bits}`) & CAP_SYS_ADMIN) !== 0n;
}

/**
 * Gives this thread, and the program that it executes, a mount namespace in which /dev is read-only. Devices can still be read
 * and written there, but their modes, owners and times are fixed. Throws when the kernel refuses.
 */
export function makeDevicesReadOnly(): void {
  systemCall("making a mount namespace", "unshare", CLONE_NEWNS);
  remountDevicesReadOnly();
}

/** Like `makeDevicesReadOnly`, for a process that already has a mount namespace of its own. */
export function remountDevicesReadOnly(): void {
  for (const [point, flags] of deviceMounts()) {
    systemCall(`making ${point} read-only`, "mount", 0, Buffer.from(`${point}\0`), 0, REMOUNT_READ_ONLY | flags);
  }
  // Reopen /dev/null for the standard descriptors, because descriptors opened earlier still refer to the writable
  // mount.
  const fresh = openSync(NULL_DEVICE, "r+");
  for (const fd of STANDARD_DESCRIPTORS) if (fstatSync(fd).rdev === fstatSync(fresh).rdev) redirect(fresh, fd);
  closeSync(fresh);
}

/**
 * Returns the mount flags of /dev and of each separately mounted device, as in a container. Of two mounts at one point,
 * the later wins.
 */
function deviceMounts(): Map<string, number> {
  const mounts = new Map([["/dev", 0]]);
  for (const line of readFileSync("/proc/self/mountinfo", "utf8").split("\n")) {
    const [, , , , point = "", options = ""] = line.split(" ");
    const isDevice = point.startsWith("/dev/") && orElse(() => !statSync(point).isDirectory(), false);
    if (point !== "/dev" && !isDevice) continue;
    mounts.set(point, options.split(",").reduce((flags, option) => flags | (MOUNT_FLAGS[option] ?? 0), 0));
  }
  return mounts;
}
