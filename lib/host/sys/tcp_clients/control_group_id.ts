import { existsSync, statSync } from "node:fs";
import { orElse } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";

/** Where the second version of control groups is mounted: alone, or beside the first. */
const MOUNTS = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"];

/** The id of a process's control group, which is the inode of its folder; undefined where it cannot be read. */
export function controlGroupIdOf(pid: number): bigint | undefined {
  const [, path] = /^0::(.*)$/m.exec(textIfReadable(`/proc/${pid}/cgroup`) ?? "") ?? [];
  const mount = MOUNTS.find((folder) => existsSync(`${folder}/cgroup.controllers`));
  if (path === undefined || mount === undefined) return undefined;
  // Check that the folder lists the process, because a container may have mounted a different control group as its
  // root.
  const members = textIfReadable(`${mount}${path}/cgroup.procs`)?.split("\n");
  return members?.includes(String(pid))
    ? orElse(() => statSync(mount + path, { bigint: true }).ino, undefined)
    : undefined;
}
