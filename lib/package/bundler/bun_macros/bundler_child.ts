import { readFileSync, rmSync } from "node:fs";
import type { BunPlugin } from "bun";
import { loadCompiler } from "../../../schema/typescript/mod.ts";
import { setRuntimeOptions } from "../../../service/mod.ts";
import { killProcessGroup } from "../kill_process_group.ts";
import { isInstalled } from "../import_graph.ts";
import { macroCalls, type MacroFile, readMacroFile } from "./find_macro_calls.ts";
import { withThrownMessages } from "./recover_macro_errors.ts";
import type { MacroReport, MacroRequest } from "./spawn_bundler.ts";
import { SCRIPT_NAME } from "../location_dependence.ts";
import { runBundler } from "../run_bundler.ts";

/** The child process's side of `runWithMacros`. It never resolves, because the parent kills this process. */
export async function serveMacroRun(): Promise<void> {
  let request: MacroRequest | undefined = undefined;
  // Macros run on the bundler's threads, so this thread notices the parent's exit even during an endless loop.
  process.on("disconnect", () => {
    if (request !== undefined) rmSync(request.folder, { recursive: true, force: true });
    killProcessGroup(process.pid);
  });
  const { run, folder } = request = await new Promise<MacroRequest>((resolve) => process.once("message", resolve));
  setRuntimeOptions(run.options);
  const compiler = await loadCompiler();
  const files = new Map<string, MacroFile>();
  const reporting: BunPlugin = {
    name: "cell: calls of macros",
    setup(build) {
      build.onLoad({ filter: SCRIPT_NAME }, ({ path }) => {
        const text = isInstalled(path) ? "" : readFileSync(path, "utf8");
        const calls = macroCalls(path, text);
        if (calls.length > 0) files.set(path, readMacroFile(compiler, path, text));
        report({ loaded: { calls, modules: files.get(path)?.imports.flatMap(({ module }) => module ?? []) ?? [] } });
        return undefined;
      });
    },
  };
  const result = await runBundler(run, reporting);
  const errors = await withThrownMessages(result.errors, files, run, folder, () => {
    report({ loaded: { calls: [], modules: [] } });
  });
  report({ result: { ...result, errors } });
  await new Promise(() => {});
}

function report(message: MacroReport): void {
  process.send!(message);
}
