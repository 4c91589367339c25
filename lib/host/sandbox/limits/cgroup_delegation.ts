import { accessSync, constants, existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { SECOND, succeeds, tolerating } from "../../../base/mod.ts";
import { commandOf, environmentOf, processEntry } from "../../sys/mod.ts";

/**
 * The leaf control group for the agent and all processes without limits. A systemd unit may name it in
 * `DelegateSubgroup=`.
 */
export const AGENT_GROUP = "agent";
const MOUNT = "sys/fs/cgroup";
const SYSTEMCTL_MS_MAX = 5 * SECOND;
/** The cgroup controllers that enforce the limits. */
export const CONTROLLERS = ["memory", "cpu", "pids"] as const;

/** A cgroup v2 controller that enforces one of the limits. */
export type Controller = typeof CONTROLLERS[number];

/** The control group in which an agent may create subgroups, or the reason why there is none. */
export type Delegation =
  | { readonly folder: string; readonly controllers: readonly Controller[]; readonly problem?: undefined }
  | { readonly folder?: undefined; readonly controllers: readonly Controller[]; readonly problem: DelegationProblem };

/**
 * Why the agent cannot use its control group. "absent": the machine does not use cgroup v2. "shared": other programs
 * run in the group.
 */
export type DelegationProblem = "absent" | "read-only" | "shared" | "not delegated";

/**
 * Finds the control group delegated to the agent with this pid and home. Write access is not enough: root can write
 * every group, and a user can write their terminal's group. `root` is the folder that contains /proc, /sys and /run.
 */
export function delegationOf(pid: number, home: string, root = "/"): Delegation {
  const none = (problem: DelegationProblem): Delegation => ({ controllers: [], problem });
  const own = groupOf(pid, root);
  if (own === undefined) return none("absent");
  const folder = basename(own) === AGENT_GROUP ? dirname(own) : own;
  if (!isWritable(join(folder, "cgroup.subtree_control"))) return none("read-only");
  if (!holdsOnlyAgent(own, pid, home)) return none("shared");
  if (existsSync(join(root, "run/systemd/system")) && !isDelegatedUnit(folder)) return none("not delegated");
  const offered = wordsOf(join(folder, "cgroup.controllers"));
  return { folder, controllers: CONTROLLERS.filter((controller) => offered.includes(controller)) };
}

/** The folder of a process's control group; undefined without cgroup v2, and for a process that has ended. */
export function groupOf(pid: number, root = "/"): string | undefined {
  const [, path] = /^0::(.*)$/m.exec(textOf(join(root, `proc/${pid}/cgroup`))) ?? [];
  const folder = path === undefined ? undefined : join(root, MOUNT, path).replace(/\/$/, "");
  return folder !== undefined && existsSync(join(folder, "cgroup.controllers")) ? folder : undefined;
}

/** The words in a file of the kernel; none if the file or its group is gone. */
export function wordsOf(path: string): string[] {
  return textOf(path).split(/\s+/).filter((word) => word !== "");
}

/** The text of a file of the kernel; empty if the file, its process or its group is gone or closed to this user. */
export function textOf(path: string): string {
  return tolerating(["ENOENT", "ENODEV", "ESRCH", "EACCES", "EPERM"], () => readFileSync(path, "latin1")) ?? "";
}

function isWritable(path: string): boolean {
  return succeeds(() => accessSync(path, constants.W_OK));
}

/**
 * Whether a group contains only the agent, its supervisor, its container's init, and processes with its CELL_HOME or
 * their descendants. Bubblewrap has an empty environment, so it is recognized by its name.
 */
function holdsOnlyAgent(group: string, agent: number, home: string): boolean {
  const isOurs = (pid: number): boolean => {
    const entry = processEntry(pid);
    if (entry === undefined || pid === agent || environmentOf(pid).includes(`CELL_HOME=${home}`)) return true;
    const [program] = commandOf(pid);
    // Also accept a process without a command line, which is exiting. The probe of bubblewrap briefly leaves such a
    // process behind.
    return program === undefined || basename(program) === "bwrap" || entry.parent > 1 && isOurs(entry.parent);
  };
  const above = [1, processEntry(agent)?.parent];
  return wordsOf(join(group, "cgroup.procs")).map(Number).every((pid) => above.includes(pid) || pid > 0 && isOurs(pid));
}

/** Whether systemd has delegated the group. It reverts all changes to other groups. */
function isDelegatedUnit(folder: string): boolean {
  const manager = /\/user@\d+\.service\//.test(folder) ? "--user" : "--system";
  // The system instance of systemd gives a control group to a user only to delegate it. Ownership proves nothing under
  // a user instance, whose user owns all its groups.
  if (manager === "--system" && statSync(folder).uid !== 0) return true;
  const unit = folder.split("/").findLast((name) => /\.(service|scope)$/.test(name));
  const systemctl = Bun.which("systemctl");
  if (unit === undefined || systemctl === null) return false;
  const command = [systemctl, manager, "show", "--property=Delegate", "--", unit];
  const { stdout } = Bun.spawnSync(command, { stdin: "ignore", stderr: "ignore", timeout: SYSTEMCTL_MS_MAX });
  return stdout.toString().trim() === "Delegate=yes";
}
