/** The paths of the machine that no image may have, because they would give it the machine. */
import { isAbsolute, resolve } from "node:path";
import { isWithin } from "./allowed_path_checks.ts";

/** The folders with the kernel's controls, and with the sockets of systemd, D-Bus and container daemons. */
const CONTROL_FOLDERS: readonly string[] = ["/proc", "/sys", "/run", "/var/run"];
/** Desktops mount removable disks here. */
const MEDIA_FOLDER = "/run/media";
/** The devices that open disks, the kernel's memory or other users' terminals, and the files that all containers have. */
const CLOSED_DEVICE =
  /^\/dev\/(?:(?:[shv]d|xvd)[a-z]+\d*|(?:nvme|ng|mmcblk|loop|md|dm-|sr|sg|nbd|mtd|ubi|zram|ram|vcs|fb)\w*\d\w*|tty\d*|(?:block|bsg|disk|mapper|char|pts|shm|fd|mqueue|cpu|vfio)(?:\/.*)?|loop-control|btrfs-control|zfs|k?mem|port|kmsg|core|console|ptmx|snapshot|nvram|uinput|vcs\w*|watchdog\d*)$/;

/** Why no machine gives an image this folder or file, as the end of a sentence; undefined if one may. */
export function hostFolderNameProblem(written: string): string | undefined {
  const problem = spellingProblem(written);
  if (problem !== undefined) return problem;
  const path = resolve(written);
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
  return CLOSED_DEVICE.test(path) ? "would give the image the machine's disks, memory or terminals" : undefined;
}

function spellingProblem(path: string): string | undefined {
  if (!isAbsolute(path)) return path.startsWith("~") ? "is not absolute: ~ is not expanded" : "is not absolute";
  if (path.split("/").includes("..")) return 'contains ".."';
  return /\p{Cc}/u.test(path) ? "contains a control character" : undefined;
}
