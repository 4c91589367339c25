import { existsSync } from "node:fs";
import { homedir, userInfo } from "node:os";
import { join } from "node:path";
import { NUCLEUS, ownerOf } from "../host/home/mod.ts";
import { textIfReadable } from "../host/sys/mod.ts";
import { type CheckResult, ok, warn } from "./check.ts";

/** The names of the agent's systemd unit: the current one, then the one that earlier guides used. */
const UNITS = ["cell-nucleus.service", "cell.service"];

/** The state of systemd for this user. */
export interface UserManager {
  user: string;
  isRoot: boolean;
  /** Whether systemd runs this machine. */
  hasSystemd: boolean;
  /** Whether there is a unit of the user that runs the agent. */
  hasUnit: boolean;
  /** Whether the user's services go on without anybody logged in. */
  lingers: boolean;
  /** Whether the agent runs in a system-wide systemd unit. */
  isSystemService: boolean;
}

/** Returns the finding on whether the agent survives a logout. Having no systemd unit is not a fault. */
export function examineLinger(
  { user, isRoot, hasSystemd, hasUnit, lingers, isSystemService }: UserManager,
): CheckResult {
  if (!hasSystemd) return ok("no systemd here: whoever starts the agent decides how long it runs");
  if (isSystemService) return ok("the agent is a service of the machine");
  if (isRoot) return ok("root's processes go on");
  if (lingers) return ok(`systemd keeps services of ${user} running`);
  const found = `systemd ends services of ${user} at logout`;
  const advice = `\`sudo loginctl enable-linger ${user}\` keeps them running`;
  return hasUnit ? warn(found, advice) : ok(`${found}; ${advice}`);
}

/** Reads the state of systemd for this user. */
export function userManager(): UserManager {
  const { username, uid } = userInfo();
  const agent = ownerOf({ service: NUCLEUS, number: undefined })?.pid;
  const groups = agent === undefined ? "" : textIfReadable(`/proc/${agent}/cgroup`) ?? "";
  return {
    isSystemService: UNITS.some((name) => groups.includes(`:/system.slice/${name}`)),
    user: username,
    isRoot: uid === 0,
    hasSystemd: existsSync("/run/systemd/system"),
    hasUnit: UNITS.some((name) => existsSync(join(homedir(), ".config/systemd/user", name))),
    lingers: existsSync(`/var/lib/systemd/linger/${username}`),
  };
}
