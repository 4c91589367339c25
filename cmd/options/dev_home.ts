import { existsSync, readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

/** The commands that reach the `cell dev` of their folder. None of them changes what a node runs. */
const COMMANDS: readonly string[] = [
  "call",
  "ps",
  "logs",
  "wait",
  "describe",
  "events",
  "runs",
  "publish",
  "status",
  "dashboard",
];

/**
 * Makes the home of the `cell dev` that runs in this folder, or above it, the home of this command, if CELL_HOME is not
 * set and nothing runs in the default home. Returns whether it did.
 */
export async function enterDevHome(name: string, args: readonly string[]): Promise<boolean> {
  // A script that names a home must not call, or wait for, another node.
  const devHome = COMMANDS.includes(name) && !process.env["CELL_HOME"] ? findDevHome() : undefined;
  if (devHome === undefined || process.env["CELL_STAGE"] || args.some((word) => word.startsWith("--stage"))) {
    return false;
  }
  const { home, nameOwners } = await import("../../lib/host/home/mod.ts");
  const { remoteNode } = await import("../../lib/service/discovery/mod.ts");
  if (remoteNode() !== undefined || nameOwners().length > 0) return false;
  // `cell logs` also shows what a service printed before its node went down.
  if (name === "logs" && hasLogsOf(home(), args)) return false;
  process.env["CELL_HOME"] = devHome;
  if (nameOwners().length > 0) return true;
  delete process.env["CELL_HOME"];
  return false;
}

/** Finds the nearest `.cell/dev`. That of another user does not count, since it would answer this user's calls. */
function findDevHome(): string | undefined {
  // The shell's variable still names a working folder that was removed, for which `process.cwd` throws.
  if (!existsSync(process.env["PWD"] ?? ".")) return undefined;
  for (let folder = process.cwd();; folder = dirname(folder)) {
    const devHome = join(folder, ".cell", "dev");
    if (existsSync(devHome) && statSync(devHome).uid === process.geteuid?.()) return devHome;
    if (folder === dirname(folder)) return undefined;
  }
}

function hasLogsOf(home: string, words: readonly string[]): boolean {
  const logs = join(home, "logs");
  return existsSync(logs) && readdirSync(logs).some((file) => words.includes(file.split(/[@.]/)[0]!));
}
