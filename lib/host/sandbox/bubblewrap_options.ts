import { existsSync, lstatSync, readlinkSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { home } from "../home/mod.ts";
import { mountPoints } from "./mount_points.ts";
import { isWithin, resolvedPath } from "./allowed_path_checks.ts";
import type { SandboxPlan } from "./sandbox_plan.ts";
import { aliasFolderOf } from "./running_sandbox_records.ts";

/** With one of these root could undo a mount, look into another process, open a file by its inode or lift its seal. */
const ROOT_LOSES = ["SYS_ADMIN", "SYS_PTRACE", "PERFMON", "SYS_MODULE", "SYS_RESOURCE", "DAC_READ_SEARCH"];
/** The folders of the home refuse to be used with a wider mode. */
const CLOSED = ["--perms", "0700"];

/** The parts of a plan that bubblewrap carries out. */
export type BubblewrapSetup =
  & Pick<SandboxPlan, "view" | "hidden" | "read" | "write" | "network" | "limits">
  & Partial<Pick<SandboxPlan, "ownFolder" | "shelvedPackage" | "copies">>;

/**
 * The options of bubblewrap for a plan. There is no `--die-with-parent`, because workers outlive their agent, and no
 * `--new-session`, because the agent has made one.
 */
export function bubblewrapOptions(plan: BubblewrapSetup, isRoot: boolean): string[] {
  return plan.view === "machine" ? machineView(plan, isRoot) : ownView(plan);
}

/** Only the mounts differ from the machine's. Root gets no user namespace, which would cost it low ports and others' files. */
function machineView(plan: BubblewrapSetup, isRoot: boolean): string[] {
  const real = resolvedPath(home());
  return [
    ...isRoot ? ROOT_LOSES.flatMap((name) => ["--cap-drop", `CAP_${name}`]) : ["--unshare-user"],
    ...["--dev-bind", "/", "/"],
    // The control groups belong to the agent's user, so a worker could change the limits of the others.
    ...["--ro-bind-try", "/sys/fs/cgroup", "/sys/fs/cgroup"],
    ...plan.hidden.flatMap((place) => [...CLOSED, "--tmpfs", place]),
    // bubblewrap follows no absolute link on the way to a mount point.
    ...mounts(plan, (path) => isWithin(path, home()) ? join(real, relative(home(), path)) : path),
    ...plan.hidden.flatMap((place) => ["--remount-ro", place]),
  ];
}

function ownView(plan: BubblewrapSetup): string[] {
  const { memoryBytes } = plan.limits;
  // Files in memory count for the limit only where a control group keeps it.
  const size = memoryBytes === undefined ? [] : ["--size", String(memoryBytes)];
  const isInside = (path: string): boolean => isWithin(path, home());
  const isOutside = (path: string): boolean => !isInside(path);
  // A place of the home may lie below a folder of the system, as in /usr/local/var.
  const exposed = plan.hidden.filter((place) => plan.read.some((path) => isWithin(place, path)));
  const covered = [...new Set([...exposed, ...plan.read.some(isInside) ? [home()] : []])];
  return [
    ...["--unshare-user", "--unshare-pid", "--unshare-ipc", "--unshare-uts", "--cap-drop", "ALL"],
    ...plan.network === "all" ? [] : ["--unshare-net"],
    // Root of the machine writes there by its user id alone, without any capability.
    ...["--proc", "/proc", "--ro-bind", "/proc/sys", "/proc/sys"],
    ...["--dev", "/dev"],
    ...["/tmp", "/dev/shm"].flatMap((path) => [...size, "--tmpfs", path]),
    ...machineMounts({ ...plan, read: plan.read.filter(isOutside), write: plan.write.filter(isOutside) }),
    ...covered.flatMap((place) => [...CLOSED, "--tmpfs", place]),
    ...plan.shelvedPackage === undefined ? [] : ["--ro-bind", aliasFolderOf(plan.ownFolder!), join(home(), "packages")],
    ...mounts({ ...plan, read: plan.read.filter(isInside), write: plan.write.filter(isInside) }, (path) => path),
    ...covered.flatMap((place) => ["--remount-ro", place]),
    ...["--remount-ro", "/dev", "--remount-ro", "/"],
  ];
}

/** A folder is mounted before the paths in it. `placeOf` gives a path's place in the sandbox. */
function mounts({ read, write }: BubblewrapSetup, placeOf: (path: string) => string): string[] {
  const paths = [...new Set([...read, ...write])].sort();
  return paths.flatMap((path) => {
    const parent = isWithin(dirname(path), home()) ? [...CLOSED, "--dir", dirname(placeOf(path))] : [];
    return [...parent, bindOption(path, write.includes(path)), resolvedPath(path), placeOf(path)];
  });
}

/** The mounts of the view "own" for paths outside of the home, where links are common. */
function machineMounts({ read, write, copies }: BubblewrapSetup): string[] {
  const paths = [...read, ...write];
  const points = mountPoints(paths);
  // Of two paths with one place the later one counts, so `write` wins.
  const pathAt = new Map(paths.map((path) => [points.get(path)!, path]));
  const places = [...pathAt.keys()].sort();
  return places.flatMap((place) => {
    const path = pathAt.get(place)!;
    const real = resolvedPath(path);
    if (write.includes(path)) return [bindOption(place, true), real, place];
    // A folder shows it already. A mount of its own would keep the old file when the machine replaces it.
    const above = places.findLast((folder) => folder !== place && isWithin(place, folder));
    if (above !== undefined && (!write.includes(pathAt.get(above)!) || !existsSync(path))) return [];
    if (place === path && staysLink(path, read)) return ["--symlink", readlinkSync(path), path];
    return ["--ro-bind", copies?.[path] ?? real, place];
  });
}

function bindOption(path: string, isWritable: boolean): string {
  return !isWritable ? "--ro-bind" : isWithin(path, "/dev") ? "--dev-bind" : "--bind";
}

/** Whether `path` is a link into `folders` like /bin, or like /etc/localtime, whose target gives the time zone its name. */
function staysLink(path: string, folders: readonly string[]): boolean {
  if (dirname(path) !== "/" && path !== "/etc/localtime" || !lstatSync(path).isSymbolicLink()) return false;
  return [resolve(dirname(path), readlinkSync(path)), resolvedPath(path)]
    .every((target) => folders.some((folder) => isWithin(target, folder)));
}
