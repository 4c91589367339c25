import { lstatSync, readlinkSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { home } from "../home/mod.ts";
import { isWithin, resolvedPath } from "./opened_paths.ts";
import type { SandboxPlan } from "./sandbox_plan.ts";
import { shelfOf } from "./sandbox_store.ts";

/** With one of these root could undo a mount, look into another process, open a file by its inode or lift its seal. */
const ROOT_LOSES = ["SYS_ADMIN", "SYS_PTRACE", "PERFMON", "SYS_MODULE", "SYS_RESOURCE", "DAC_READ_SEARCH"];
/** The folders of the home refuse to be used with a wider mode. */
const CLOSED = ["--perms", "0700"];

/** The parts of a plan that bubblewrap carries out. */
export type Enclosure =
  & Pick<SandboxPlan, "view" | "hidden" | "read" | "write" | "network" | "limits">
  & Partial<Pick<SandboxPlan, "ownFolder" | "shelvedPackage">>;

/**
 * The options of bubblewrap 0.8 for a plan. There is no `--die-with-parent`, because workers outlive their agent, and no
 * `--new-session`, because the agent has made one.
 */
export function bubblewrapOptions(plan: Enclosure, isRoot: boolean): string[] {
  return plan.view === "machine" ? machineView(plan, isRoot) : ownView(plan);
}

/** Only the mounts differ from the machine's. Root gets no user namespace, which would cost it low ports and others' files. */
function machineView(plan: Enclosure, isRoot: boolean): string[] {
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

function ownView(plan: Enclosure): string[] {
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
    ...mounts({ ...plan, read: plan.read.filter(isOutside), write: plan.write.filter(isOutside) }, (path) => path),
    ...covered.flatMap((place) => [...CLOSED, "--tmpfs", place]),
    ...plan.shelvedPackage === undefined ? [] : ["--ro-bind", shelfOf(plan.ownFolder!), join(home(), "packages")],
    ...mounts({ ...plan, read: plan.read.filter(isInside), write: plan.write.filter(isInside) }, (path) => path),
    ...covered.flatMap((place) => ["--remount-ro", place]),
    ...["--remount-ro", "/dev", "--remount-ro", "/"],
  ];
}

/** A folder is mounted before the paths in it. `placeOf` gives a path's place in the sandbox. */
function mounts({ read, write }: Enclosure, placeOf: (path: string) => string): string[] {
  const paths = [...new Set([...read, ...write])].sort();
  return paths.flatMap((path) => {
    if (dirname(path) === "/" && !write.includes(path) && leadsInto(path, read)) {
      return ["--symlink", readlinkSync(path), path];
    }
    const parent = isWithin(dirname(path), home()) ? [...CLOSED, "--dir", dirname(placeOf(path))] : [];
    const isWritable = write.includes(path);
    const bind = !isWritable ? "--ro-bind" : isWithin(path, "/dev") ? "--dev-bind" : "--bind";
    return [...parent, bind, resolvedPath(path), placeOf(path)];
  });
}

/** Whether `path` is a link to a place in one of `folders`, as /bin is to /usr/bin. */
function leadsInto(path: string, folders: readonly string[]): boolean {
  return lstatSync(path).isSymbolicLink() && folders.some((folder) => isWithin(resolvedPath(path), folder));
}
