import { existsSync, realpathSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { CellError, orElse } from "../../lib/base/mod.ts";
import { existingRunDirectory, home, NUCLEUS, ownerOf, systemHomes } from "../../lib/host/home/mod.ts";
import { effectiveUserId, execute } from "../../lib/host/sys/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { AGENT_HOME } from "../remote/setup_layout.ts";

const WRITABLE_BY_OTHERS = 0o022;
const STICKY = 0o1000;

/**
 * Sets CELL_HOME to the home of this machine's agent. If root has logged in and the home is another user's, the process starts
 * again as that user with `args`, so that it leaves no file that the agent cannot use. Throws if the user may not use the home.
 */
export function enterAgentHome(args: readonly string[]): void {
  const path = process.env["CELL_HOME"] = findHome();
  const owner = orElse(() => statSync(path), undefined);
  process.chdir("/");
  if (effectiveUserId() !== 0 || owner === undefined || owner.uid === 0) return void existingRunDirectory();
  const groups = groupsOf(owner.uid) ?? [owner.gid || owner.uid];
  process.setgroups!(groups);
  process.setgid!(groups[0]!);
  process.setuid!(owner.uid);
  // The agent's user must not see the rest of root's environment.
  const env = { PATH: process.env["PATH"], LANG: process.env["LANG"], HOME: path, CELL_HOME: path };
  execute({ command: selfCommand(...args), env, ignoredSignals: [], heldSignals: [] });
}

function findHome(): string {
  if (process.env["CELL_HOME"] || ownerOf({ service: NUCLEUS, number: undefined }) !== undefined) return home();
  const running = systemHomes().flatMap((path) => orElse(() => [realpathSync(path)], [])).filter(isMadeByRoot);
  if (running.length <= 1) return running[0] ?? (existsSync(AGENT_HOME) ? AGENT_HOME : home());
  throw new CellError(
    "FAILED_PRECONDITION",
    `agents run in ${running.join(" and ")}. Choose one with CELL_HOME on that machine: see \`cell help guide remote\``,
  );
}

/**
 * Whether only root could have created the folder. Any user can start an agent in their own folder, and must not
 * receive root's deploys and secrets that way.
 */
function isMadeByRoot(path: string): boolean {
  for (let folder = dirname(path);; folder = dirname(folder)) {
    const { uid, mode } = statSync(folder);
    const isSafe = (mode & WRITABLE_BY_OTHERS) === 0 || (folder !== dirname(path) && (mode & STICKY) !== 0);
    if (uid !== 0 || !isSafe) return false;
    if (folder === "/") return true;
  }
}

/** A user's groups, the primary one first; undefined for a user without an account. */
function groupsOf(uid: number): number[] | undefined {
  const { success, stdout } = Bun.spawnSync(["id", "-G", String(uid)]);
  return success ? stdout.toString().trim().split(" ").map(Number) : undefined;
}
