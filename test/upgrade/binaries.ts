/** Binaries to upgrade from and to. */
import { appendFileSync, chmodSync, copyFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { BINARY, type ClusterNode } from "../harness/mod.ts";

/** Writes this build with `extraBytes` at its end, so that its hash and its size tell it apart. Returns the path. */
export function otherBuild(folder: string, extraBytes: number): string {
  const path = join(folder, `cell-plus-${extraBytes}`);
  copyFileSync(BINARY, path);
  appendFileSync(path, new Uint8Array(extraBytes));
  return path;
}

/** Writes a program that passes for a Cell of `version`, and runs the shell command `agent` as its agent. */
export function fakeBuild(node: ClusterNode, version: string, agent: string): string {
  const build = JSON.stringify({ version, committedAtMs: null });
  const cases = `--version) echo cell ${version};; __upgrade) echo '${build}';; *) ${agent};;`;
  const path = node.write("fake-cell", `#!/bin/sh\ncase $1 in ${cases} esac\n`);
  chmodSync(path, 0o755);
  return path;
}

/** A service that does not start under `binary`. */
export function failingUnder(binary: string): string {
  return `import { statSync } from "node:fs";
if (statSync("/proc/self/exe").size === ${statSync(binary).size}) throw new Error("a bad runtime");
export const ping = (): string => "pong";`;
}

/** Whether the node's file, its agent and all workers that are up are `binary`. */
export async function runs(node: ClusterNode, binary: string): Promise<boolean> {
  const workers = await node.ask<{ pid: number; state: string }[]>("instances");
  const pids = [await node.agentPid(), ...workers.filter(({ state }) => state === "up").map(({ pid }) => pid)];
  const files = [node.command.at(-1)!, ...pids.map((pid) => `/proc/${pid}/exe`)];
  return files.every((file) => statSync(file).size === statSync(binary).size);
}
