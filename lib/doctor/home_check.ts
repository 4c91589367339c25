import { accessSync, constants, existsSync, readdirSync, statfsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { counted, MIB, shellText, succeeds } from "../base/mod.ts";
import { home, sudoCommand } from "../host/home/mod.ts";
import { effectiveUserId } from "../host/sys/mod.ts";
import { type CheckResult, fail, ok, warn } from "./check.ts";

/** The minimum free disk space. With less, a cache or a log may no longer fit. */
const FREE_BYTES_MIN = 100 * MIB;
/** Permission bits of others than the owner. */
const FOREIGN_BITS = 0o077;

/** Checks the free space for logs, packages, images and data, each of which may be on its own disk. */
export function checkGrowingFolders(): CheckResult {
  const findings = ["logs", "packages", "images", "data"].map((name) => examineDisk(nearestFolder(join(home(), name))));
  return findings.find(({ status }) => status !== "ok") ?? ok(`room for ${FREE_BYTES_MIN / MIB} MiB and more`);
}

/** The finding for a home at `path`. */
export function examineHome(path: string): CheckResult {
  if (path.includes("?")) {
    return fail(`${path} has a question mark, so no module can be loaded from it`, "set CELL_HOME to another folder");
  }
  const folder = nearestFolder(path);
  const stat = statSync(folder);
  if (!stat.isDirectory()) return fail(`${folder} is no folder`, "move it away, or set CELL_HOME to a folder");
  if (folder === path && stat.uid !== effectiveUserId()) return foreign(path, stat.uid);
  if (!isWritable(folder)) {
    return fail(
      `${folder} cannot be written`,
      `\`chmod u+rwx ${shellText(folder)}\`, or set CELL_HOME to a folder that is yours`,
    );
  }
  if (folder !== path) return ok(`${path} (will be created)`);
  return ok(path);
}

/** The finding for the folder of the sockets at `path`. */
export function examineRunFolder(path: string): CheckResult {
  if (!existsSync(path)) return ok(`${path} (will be created)`);
  const { mode, uid } = statSync(path);
  const shown = (mode & 0o777).toString(8).padStart(4, "0");
  if (uid !== effectiveUserId()) return foreign(path, uid);
  if ((mode & FOREIGN_BITS) !== 0) {
    return fail(`${path} has mode ${shown}, open to others`, `\`chmod 700 ${shellText(path)}\``);
  }
  const sockets = readdirSync(path).filter((name) => name.endsWith(".sock")).length;
  return ok(`${path}, mode ${shown}, ${counted(sockets, "socket")}`);
}

/** The finding for a folder of another user. It advises `chown` last, because that user's services need the folder. */
function foreign(path: string, uid: number): CheckResult {
  return fail(
    `${path} belongs to user ${uid}`,
    `run as that user (\`${sudoCommand(uid, home(), "doctor")}\`), or set CELL_HOME to a folder of your own; ` +
      `\`chown -R\` would lock out the services that run there`,
  );
}

/** The finding for the file system that `folder` is on. */
export function examineDisk(folder: string): CheckResult {
  const { bavail, bsize, blocks } = statfsSync(folder);
  if (blocks === 0) return ok(`the file system of ${folder} does not tell how much room it has`);
  const free = bavail * bsize;
  const found = `${Math.floor(free / MIB)} MiB free for ${folder}`;
  return free >= FREE_BYTES_MIN ? ok(found) : warn(found, "make room, or set CELL_HOME to another disk");
}

/** The folder itself, or the nearest one above it that exists. */
export function nearestFolder(path: string): string {
  return existsSync(path) ? path : nearestFolder(dirname(path));
}

function isWritable(folder: string): boolean {
  return succeeds(() => accessSync(folder, constants.R_OK | constants.W_OK | constants.X_OK));
}
