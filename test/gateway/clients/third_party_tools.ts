/** The programs of others that the gateway is tested with. `../third_party/install_tools.ts` puts them into one folder. */
import { test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { skipsWithout } from "../../../lib/base/testing/mod.ts";
import { Running } from "../../harness/mod.ts";
import { type Finished, runToEnd } from "../../harness/run_to_end.ts";
import { LIBRARY_FOLDERS, type Tool, TOOLS, TOOLS_FOLDER } from "./tools_folder.ts";

/** The path of a tool's program; undefined if it is not installed. */
export function toolPath(tool: Tool): string | undefined {
  const path = join(TOOLS_FOLDER, TOOLS[tool]);
  return existsSync(path) ? path : undefined;
}

/** A test that needs tools. Without one of them it is skipped and says so; with CI=true it fails. */
export function testWith(tools: readonly Tool[], title: string, run: () => Promise<void>, timeoutMs?: number): void {
  const missing = tools.filter((tool) => toolPath(tool) === undefined);
  test.skipIf(missing.length > 0 && skipsWithout(missing.join(", ")))(title, run, timeoutMs);
}

/** Runs a tool to its end. */
export function runTool(tool: Tool, args: readonly string[], options: ToolOptions = {}): Promise<Finished> {
  return runToEnd(commandOf(tool, args, options), runningOptions(options));
}

/** Starts a tool; `await using` kills it. */
export function startTool(tool: Tool, args: readonly string[], options: ToolOptions = {}): Running & AsyncDisposable {
  const running = new Running(commandOf(tool, args, options), runningOptions(options));
  return Object.assign(running, { [Symbol.asyncDispose]: () => running.kill() });
}

/** The lines of JSON that a running tool has printed whole. */
export function reportsOf<T>({ stdout }: Running): T[] {
  return stdout.split("\n").slice(0, -1).map((line) => JSON.parse(line) as T);
}

interface ToolOptions {
  /** @default the folder of the tools */
  readonly cwd?: string;
  readonly stdin?: string;
  /** A command that runs the tool, such as `ip netns exec NAME`. */
  readonly within?: readonly string[];
}

function commandOf(tool: Tool, args: readonly string[], { within = [] }: ToolOptions): string[] {
  const path = toolPath(tool);
  if (path === undefined) throw new Error(`${tool} is not installed; make test-long installs it or says why not`);
  return [...within, path, ...args];
}

/** The user's variables stay out: proxies, CONSUL_HTTP_ADDR and the like would lead a tool away from loopback. */
function runningOptions({ cwd = TOOLS_FOLDER, stdin }: ToolOptions) {
  return {
    cwd,
    stdin,
    env: { PATH: "/usr/bin:/bin:/usr/sbin:/sbin", HOME: cwd, LD_LIBRARY_PATH: LIBRARY_FOLDERS.join(":") },
  };
}
