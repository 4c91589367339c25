import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import type { CaseContext } from "./case.ts";
import { PEERS_DIRECTORY } from "./npm_competitors.ts";

/** Downloaded and compiled peers stay here between runs. */
export const CACHE_DIRECTORY: string = join(import.meta.dir, "../../node_modules/.cache/cell-bench");

/** A copy of a folder of bench/peers. It stays between runs, with what was downloaded and compiled. */
export function cachedPeerFolder({ progress }: CaseContext, path: string): string {
  const folder = join(CACHE_DIRECTORY, path);
  progress(`building bench/peers/${path}; the first time takes minutes`);
  mkdirSync(folder, { recursive: true });
  cpSync(join(PEERS_DIRECTORY, path), folder, { recursive: true, preserveTimestamps: true });
  return folder;
}

/** Runs a tool to its end. Throws FAILED_PRECONDITION when it is not installed, and with its output when it fails. */
export async function runTool(command: string[], cwd: string, env: Record<string, string> = {}): Promise<string> {
  if (Bun.which(command[0]!) === null) {
    throw new CellError("FAILED_PRECONDITION", `this case needs ${command[0]}, and there is none in the PATH`);
  }
  const child = Bun.spawn(command, { cwd, env: { ...process.env, ...env }, stdin: "ignore", stderr: "pipe" });
  const [code, stdout, stderr] = await Promise.all([child.exited, child.stdout.text(), child.stderr.text()]);
  if (code === 0) return stdout;
  throw new CellError("INTERNAL", `${command.join(" ")} exited with ${code}:\n${stdout}${stderr}`);
}

/** True when a tool is not installed; the run then says that the case is skipped. With CI=true nothing is skipped. */
export function skipsWithout({ progress }: CaseContext, tool: string): boolean {
  if (Bun.which(tool) !== null || process.env["CI"] === "true") return false;
  progress(`skipped: this case needs ${tool}, and there is none in the PATH`);
  return true;
}

/** Builds bench/peers/iceoryx2 with cargo; returns the program's path. */
export async function buildIceoryx2(context: CaseContext): Promise<string> {
  const folder = cachedPeerFolder(context, "iceoryx2");
  await runTool(["cargo", "build", "--release", "--quiet", "--target-dir=target"], folder);
  return join(folder, "target/release/iceoryx2-calls");
}

/** Builds bench/peers/go; returns the program's path. */
export async function buildGoPeers(context: CaseContext): Promise<string> {
  const folder = cachedPeerFolder(context, "go");
  await runTool(["go", "build", "-buildvcs=false", "-o", "peer_calls", "."], folder);
  return join(folder, "peer_calls");
}
