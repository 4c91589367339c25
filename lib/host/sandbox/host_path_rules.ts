/** The paths of the machine that no image may have, because they would give it the machine. */
import { isAbsolute, resolve } from "node:path";
import { isWithin } from "./allowed_path_checks.ts";

/** The folders with the kernel's controls, and with the sockets of systemd, D-Bus and container daemons. */
const CONTROL_FOLDERS: readonly string[] = [
  "/proc",
  "/sys",
  "/run",
  "/var/run",
  "/var/lib/incus",
  "/var/lib/lxd",
  "/var/snap/lxd",
];
/** Desktops mount removable disks here. */
const MEDIA_FOLDER = "/run/media";
/** The devices that no image gets, by their paths below /dev. */
const CLOSED_DEVICES = {
  disks: /^(?:(?:[shv]d|xvd)[a-z]+\d*|(?:nvme|ng|mmcblk|loop|md|dm-|sr|sg|n?st|nbd|mtd|ubi|zram|ram|dax)[\w.]*\d\w*)$/,
  diskFolders: /^(?:block|bsg|disk|mapper|char)(?:\/|$)/,
  diskControls: /^(?:loop-control|btrfs-control|zfs)$/,
  memory: /^(?:k?mem|port|core|snapshot|nvram|vcio|(?:cpu|vfio)(?:\/.*)?)$/,
  terminals: /^(?:tty\d*|console|ptmx|vcs\w*|fb\d+|pts(?:\/.*)?)$/,
  keyboards: /^(?:uinput|uhid|input(?:\/.*)?)$/,
  kernel: /^(?:kmsg|watchdog\d*)$/,
  ofEveryContainer: /^(?:shm|fd|mqueue)(?:\/|$)/,
};
/** Matches Docker's options at the end of a path. */
const MOUNT_OPTIONS = /:(?:ro|rw|z|cached|delegated|consistent|r?(?:shared|slave|private))(?:,\w+)*$/i;

/** Why no machine gives an image this folder or file, as the end of a sentence; undefined if one may. */
export function hostFolderNameProblem(written: string): string | undefined {
  const problem = spellingProblem(written);
  if (problem !== undefined) return problem;
  const path = resolve(written);
  if (MOUNT_OPTIONS.test(path)) return "ends in an option. Only :ro is supported";
  if (path === "/") return "is the whole machine";
  if (isWithin(path, "/dev")) return `is a device. Write devices = ["${path}"] below [cell]`;
  const control = CONTROL_FOLDERS.find((folder) => isWithin(path, folder) || isWithin(folder, path));
  if (control === undefined || isWithin(path, MEDIA_FOLDER)) return undefined;
  return `${
    isWithin(path, control) ? "belongs to" : "holds"
  } ${control}, through which the image could control the machine`;
}

/** Like `hostFolderNameProblem`, for a device or a folder of devices. */
export function deviceNameProblem(written: string): string | undefined {
  const problem = spellingProblem(written);
  if (problem !== undefined) return problem;
  const path = resolve(written);
  if (path.includes(":/")) return "has two paths. A device has the same path in the image as on the machine";
  if (!path.startsWith("/dev/")) return "is no device below /dev";
  const isClosed = Object.values(CLOSED_DEVICES).some((pattern) => pattern.test(path.slice("/dev/".length)));
  return isClosed ? "would give the image the machine's disks, memory or terminals" : undefined;
}

function spellingProblem(path: string): string | undefined {
  if (!isAbsolute(path)) return path.startsWith("~") ? "is not absolute: ~ is not expanded" : "is not absolute";
  if (path.split("/").includes("..")) return 'contains ".."';
  return /\p{Cc}/u.test(path) ? "contains a control character" : undefined;
}
