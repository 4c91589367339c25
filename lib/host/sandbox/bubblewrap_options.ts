import { existsSync, lstatSync, readlinkSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { home } from "../home/mod.ts";
import { type LentLimits, lentShares } from "./lent_limits.ts";
import { SANDBOXES_FOLDER } from "./running_sandbox_records.ts";
import { mountPoints } from "./mount_points.ts";
import { isWithin, resolvedPath } from "./allowed_path_checks.ts";
import { hostFolderPlace, type SandboxPlan, workerNetwork } from "./sandbox_plan.ts";

/**
 * The capabilities that a root worker loses. With them it could undo a mount, inspect another process, open a file by
 * its inode or remove its sandbox mark.
 */
const ROOT_LOSES = ["SYS_ADMIN", "SYS_PTRACE", "PERFMON", "SYS_MODULE", "SYS_RESOURCE", "DAC_READ_SEARCH"];
/**
 * The bubblewrap options that give the next folder mode 0700. Cell refuses folders of the home that have a wider mode.
 */
const CLOSED = ["--perms", "0700"];

/** The parts of a plan that bubblewrap carries out. */
export type BubblewrapSetup =
  & Pick<SandboxPlan, "view" | "hidden" | "read" | "write" | "network" | "limits">
  & Partial<Pick<SandboxPlan, "mounts" | "links" | "copies" | "container" | "sharesIpc" | "lent" | "confined">>;

/**
 * The options of bubblewrap for a plan. Only a lent worker has `--die-with-parent`, because the others outlive their
 * agent. There is no `--new-session`, because the agent has made one.
 */
export function bubblewrapOptions(plan: BubblewrapSetup, isRoot: boolean): string[] {
  return plan.view === "machine" ? machineView(plan, isRoot) : ownView(plan);
}

/**
 * Returns bubblewrap's options for a sandbox that sees the whole machine except the cell home. It changes only mounts.
 * Root gets no user namespace, in which it would lose low ports and access to other users' files.
 */
function machineView(plan: BubblewrapSetup, isRoot: boolean): string[] {
  const real = resolvedPath(home());
  return [
    ...isRoot ? ROOT_LOSES.flatMap((name) => ["--cap-drop", `CAP_${name}`]) : ["--unshare-user"],
    ...["--dev-bind", "/", "/"],
    // Mount the control groups read-only. They belong to the agent's user, so a worker could otherwise change other
    // workers' limits.
    ...["--ro-bind-try", "/sys/fs/cgroup", "/sys/fs/cgroup"],
    ...plan.hidden.flatMap((place) => [...CLOSED, "--tmpfs", place]),
    // Mount at the home's real path, because bubblewrap follows no absolute symlink on the way to a mount point.
    ...mounts(plan, (path) => isWithin(path, home()) ? join(real, relative(home(), path)) : path),
    ...plan.hidden.flatMap((place) => ["--remount-ro", place]),
  ];
}

function ownView(plan: BubblewrapSetup): string[] {
  const { memoryBytes } = plan.limits;
  // Limit the size of each tmpfs: its files count towards the memory limit only under a control group.
  const size = memoryBytes === undefined ? [] : ["--size", String(memoryBytes)];
  const isInside = (path: string): boolean => isWithin(path, home());
  const isOutside = (path: string): boolean => !isInside(path);
  // Find the hidden parts of Cell's home that lie inside a readable system folder, as in /usr/local/var. They are
  // covered with an empty tmpfs below.
  const exposed = plan.hidden.filter((place) => plan.read.some((path) => isWithin(place, path)));
  const covered = [...new Set([...exposed, ...plan.read.some(isInside) ? [home()] : []])];
  // On the way into another sandbox's IPC namespace, a normal user has become root.
  const user = plan.sharesIpc ? ["--uid", String(process.getuid!()), "--gid", String(process.getgid!())] : [];
  return [
    ...["--unshare-user", "--unshare-pid", ...plan.sharesIpc ? [] : ["--unshare-ipc"], "--unshare-uts"],
    ...plan.container === undefined ? [...user, "--cap-drop", "ALL"] : ["--uid", "0", "--gid", "0", "--cap-add", "ALL"],
    // The worker of an image mounts its control group, which takes a namespace of its own.
    ...plan.container === undefined ? [] : ["--unshare-cgroup-try"],
    ...workerNetwork(plan) === "all" ? [] : ["--unshare-net"],
    // Make /proc/sys read-only: the machine's root could write there by its uid alone, without any capability.
    ...["--proc", "/proc", "--ro-bind", "/proc/sys", "/proc/sys"],
    ...["--dev", "/dev"],
    ...plan.lent ? scratch(plan.lent, "/tmp") : ["/tmp", "/dev/shm"].flatMap((path) => [...size, "--tmpfs", path]),
    ...machineMounts({ ...plan, read: plan.read.filter(isOutside), write: plan.write.filter(isOutside) }),
    ...Object.entries(plan.links ?? {})
      .filter(([link]) => ![...plan.read, ...plan.write].some((path) => isWithin(link, path)))
      .flatMap(([link, target]) => ["--symlink", target, link]),
    // Only bubblewrap touches these paths, since a NAS that is away would block the agent.
    ...(plan.container?.hostPaths?.folders ?? [])
      .flatMap(({ real, isReadOnly }, index) => [bindOption(real, !isReadOnly), real, hostFolderPlace(index)]),
    ...covered.flatMap((place) => [...CLOSED, "--tmpfs", place]),
    ...plan.lent ? lentOptions(plan.lent) : [],
    ...mounts({ ...plan, read: plan.read.filter(isInside), write: plan.write.filter(isInside) }, (path) => path),
    ...plan.lent ? ["--remount-ro", join(home(), "run", SANDBOXES_FOLDER)] : [],
    ...covered.flatMap((place) => ["--remount-ro", place]),
    ...["--remount-ro", "/dev", "--remount-ro", "/"],
  ];
}

/** Without its agent nobody would watch the limits of a lent worker, so it ends with the agent. */
function lentOptions(lent: NonNullable<BubblewrapSetup["lent"]>): string[] {
  const run = join(home(), "run");
  return [
    ...["--die-with-parent", "--unshare-cgroup-try", "--hostname", "lent"],
    ...["--ro-bind", resolvedPath(lent.runFolder), run, ...CLOSED, "--tmpfs", join(run, SANDBOXES_FOLDER)],
    ...[...CLOSED, "--dir", dirname(lent.workFolder), ...scratch(lent, lent.workFolder)],
  ];
}

/** Mounts one of the two halves of a lent instance's scratch space. */
function scratch(limits: LentLimits, path: string): string[] {
  return [...CLOSED, "--size", String(Math.floor(lentShares(limits).scratchBytes / 2)), "--tmpfs", path];
}

/**
 * Returns bubblewrap's mount options for `read`, `write` and `mounts`, with each folder before the paths in it.
 * `placeOf` maps a path to its mount point in the sandbox.
 */
function mounts({ read, write, mounts: replaced = [] }: BubblewrapSetup, placeOf: (path: string) => string): string[] {
  const paths = [...new Set([...read, ...write])].sort();
  return paths.flatMap((path) => {
    const parent = isWithin(dirname(path), home()) ? [...CLOSED, "--dir", dirname(placeOf(path))] : [];
    return [...parent, bindOption(path, write.includes(path)), resolvedPath(path), placeOf(path)];
  }).concat(replaced.flatMap(({ source, target }) => ["--ro-bind", resolvedPath(source), placeOf(target)]));
}

/**
 * Returns the mount options for paths outside the cell home, which often contain symlinks, in a sandbox that sees only
 * the listed paths.
 */
function machineMounts({ read, write, copies }: BubblewrapSetup): string[] {
  const paths = [...read, ...write];
  const points = mountPoints(paths);
  // If two paths have the same mount point, the later one is used, so `write` wins.
  const pathAt = new Map(paths.map((path) => [points.get(path)!, path]));
  const places = [...pathAt.keys()].sort();
  return places.flatMap((place) => {
    const path = pathAt.get(place)!;
    const real = resolvedPath(path);
    if (write.includes(path)) return [bindOption(place, true), real, place];
    // Skip a path that a mounted folder already shows. Its own mount would keep the old file when the machine replaces
    // it.
    const above = places.findLast((folder) => folder !== place && isWithin(place, folder));
    if (above !== undefined && (!write.includes(pathAt.get(above)!) || !existsSync(path))) return [];
    if (place === path && staysLink(path, read)) return ["--symlink", readlinkSync(path), path];
    return ["--ro-bind", copies?.[path] ?? real, place];
  });
}

function bindOption(path: string, isWritable: boolean): string {
  return !isWritable ? "--ro-bind" : isWithin(path, "/dev") ? "--dev-bind" : "--bind";
}

/**
 * Whether the sandbox recreates `path` as a symlink instead of mounting it. That applies to links into `folders` that
 * are top-level, like /bin, and to /etc/localtime, whose target names the time zone.
 */
function staysLink(path: string, folders: readonly string[]): boolean {
  if (dirname(path) !== "/" && path !== "/etc/localtime" || !lstatSync(path).isSymbolicLink()) return false;
  return [resolve(dirname(path), readlinkSync(path)), resolvedPath(path)]
    .every((target) => folders.some((folder) => isWithin(target, folder)));
}
