import { join } from "node:path";
import { textIfReadable } from "../files/read_if_readable.ts";

/** What limits a group of processes. */
export type Controller = "memory" | "pids";

/** A control group that this process is in, directly or through another one. */
export interface ControlGroup {
  /** 1 has a tree of groups for each controller, 2 one for all (cgroups(7)). */
  readonly version: 1 | 2;
  /** What one of its files says; undefined where there is none. */
  read(file: string): string | undefined;
}

/**
 * The control groups whose limits of `controller` hold for this process: its own and those above it, up to the root that is
 * seen from here. A container may be told the path that its group has outside, where nothing lies in here; its own limits
 * are then those of the root. `root` is the folder in which /proc and /sys lie.
 */
export function controlGroups(controller: Controller, root = "/"): ControlGroup[] {
  const lines = (textIfReadable(join(root, "proc/self/cgroup")) ?? "").split("\n").map((line) =>
    /^\d+:([^:]*):(.*)$/.exec(line)
  );
  return lines.flatMap((match) => {
    const [, controllers = "", path = "/"] = match ?? [];
    if (match !== null && controllers === "") return foldersAbove(path).flatMap((folder) => unified(root, folder));
    if (!controllers.split(",").includes(controller)) return [];
    return foldersAbove(path).map((folder) => group(1, join(root, "sys/fs/cgroup", controller, folder)));
  });
}

/** The second version is mounted beside the trees of the first one where a system has both. */
function unified(root: string, folder: string): ControlGroup[] {
  return ["sys/fs/cgroup", "sys/fs/cgroup/unified"].map((mount) => group(2, join(root, mount, folder)));
}

function group(version: 1 | 2, folder: string): ControlGroup {
  return { version, read: (file) => textIfReadable(join(folder, file))?.trim() };
}

/** `/a/b`, `/a`, `/` */
function foldersAbove(path: string): string[] {
  const parts = path.split("/").filter((part) => part !== "" && part !== "..");
  return [...parts.keys(), parts.length].reverse().map((count) => `/${parts.slice(0, count).join("/")}`);
}
