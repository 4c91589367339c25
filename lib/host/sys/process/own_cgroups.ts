import { join } from "node:path";
import { textIfReadable } from "../files/read_if_readable.ts";

/** A cgroup controller. */
export type Controller = "memory" | "pids";

/** A control group that a process is in, directly or through another one. */
export interface ControlGroup {
  /** The cgroup version. Version 1 has a hierarchy for each controller, and version 2 has one for all (cgroups(7)). */
  readonly version: 1 | 2;
  /** Returns the contents of one of the group's files; undefined if it does not exist. */
  read(file: string): string | undefined;
}

/**
 * Returns the control groups whose `controller` limits apply to a process: its own group and its visible ancestors.
 * In a container, the reported path may exist only on the host; the container's limits are then in the root group.
 * `root` is the folder that contains /proc and /sys.
 */
export function controlGroups(controller: Controller, root = "/", pid: number | "self" = "self"): ControlGroup[] {
  const lines = (textIfReadable(join(root, `proc/${pid}/cgroup`)) ?? "").split("\n").map((line) =>
    /^\d+:([^:]*):(.*)$/.exec(line)
  );
  return lines.flatMap((match) => {
    const [, controllers = "", path = "/"] = match ?? [];
    if (match !== null && controllers === "") return foldersAbove(path).flatMap((folder) => unified(root, folder));
    if (!controllers.split(",").includes(controller)) return [];
    return foldersAbove(path).map((folder) => group(1, join(root, "sys/fs/cgroup", controller, folder)));
  });
}

/**
 * Returns a version 2 group at both possible mount points. A system with both versions mounts version 2 at `unified`.
 */
function unified(root: string, folder: string): ControlGroup[] {
  return ["sys/fs/cgroup", "sys/fs/cgroup/unified"].map((mount) => group(2, join(root, mount, folder)));
}

function group(version: 1 | 2, folder: string): ControlGroup {
  return { version, read: (file) => textIfReadable(join(folder, file))?.trim() };
}

/** Returns a path and its ancestors: `/a/b`, `/a`, `/`. */
function foldersAbove(path: string): string[] {
  const parts = path.split("/").filter((part) => part !== "" && part !== "..");
  return [...parts.keys(), parts.length].reverse().map((count) => `/${parts.slice(0, count).join("/")}`);
}
