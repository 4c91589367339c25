import { existsSync, readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

/** The commands that reach the `cell dev` of their folder. They only read or call, so none can change the wrong node. */
const COMMANDS: readonly string[] = ["call", "ps", "logs", "wait"];

/**
 * Makes the home of the `cell dev` that runs in this folder, or above it, the home of this command, if nothing runs in
 * the usual one. Returns whether it did.
 */
export async function enterDevHome(name: string, args: readonly string[]): Promise<boolean> {
  const devHome = COMMANDS.includes(name) ? findDevHome() : undefined;
  if (devHome === undefined || process.env["CELL_STAGE"] || args.some((word) => word.startsWith("--stage"))) {
    return false;
  }
  const { home, nameOwners } = await import("../../lib/host/home/mod.ts");
  const { remoteNode } = await import("../../lib/service/discovery/mod.ts");
  if (remoteNode() !== undefined || nameOwners().length > 0) return false;
  // `cell logs` also shows what a service printed before its node went down.
  if (name === "logs" && hasLogsOf(home(), args)) return false;
  const usual = process.env["CELL_HOME"];
  process.env["CELL_HOME"] = devHome;
  if (nameOwners().length > 0) return true;
  if (usual === undefined) delete process.env["CELL_HOME"];
  else process.env["CELL_HOME"] = usual;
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
