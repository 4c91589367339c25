import { rmSync } from "node:fs";
import { CellError, KIB, SECOND } from "../../../base/mod.ts";
import { makeTemporaryFolder } from "../../../host/sys/mod.ts";
import { killProcessGroup } from "../kill_process_group.ts";
import type { BundlerResult, BundlerRun } from "../run_bundler.ts";

/**
 * The timeout for macros. It restarts with each file that the bundler loads, so the size of a build does not matter.
 */
const MACRO_MS_MAX = 10 * SECOND;
/** The number of trailing characters of macro output that are kept. */
const PRINTED_LENGTH_MAX = 4 * KIB;
/** The maximum wait for the output to close. A process that has left the child's group may keep it open. */
const OUTPUT_MS_MAX = 1 * SECOND;
/** The maximum number of macro calls that an error lists. */
const CALLS_LISTED_MAX = 5;

/** The macros that a bundler run has used. */
export interface MacroUse {
  /** The positions of the macro calls, as FILE:LINE. */
  readonly calls: readonly string[];
  /** The files that export the macros. */
  readonly modules: readonly string[];
  /** The lines that the macros printed. */
  readonly printed: readonly string[];
}

/** The one message that the parent sends to the child. `folder` is for the child's temporary files. */
export interface MacroRequest {
  readonly run: BundlerRun;
  readonly folder: string;
}

/** The child reports each file that it loads, and then the result. */
export type MacroReport = { readonly loaded: Omit<MacroUse, "printed"> } | { readonly result: BundlerResult };

/**
 * Runs the bundler with macros in a child process, and afterwards kills the child and its descendants. `command` must
 * call `serveMacroRun`. Throws DEADLINE_EXCEEDED if macros take too long, and INVALID_ARGUMENT if one exits the
 * process.
 */
export async function runWithMacros(
  command: readonly string[],
  run: BundlerRun,
): Promise<{ result: BundlerResult; macros: MacroUse }> {
  const calls = new Set<string>();
  const modules = new Set<string>();
  const outcome = Promise.withResolvers<BundlerResult | "late" | "ended">();
  const folder = makeTemporaryFolder("cell-macros-");
  const child = Bun.spawn([...command], {
    stdio: ["ignore", "pipe", "pipe"],
    // Use a separate process group, so that processes started by a macro can be killed too.
    detached: true,
    ipc(report: MacroReport) {
      if ("result" in report) return outcome.resolve(report.result);
      timer.refresh();
      for (const call of report.loaded.calls) calls.add(call);
      for (const module of report.loaded.modules) modules.add(module);
    },
    onExit: () => outcome.resolve("ended"),
  });
  const timer = setTimeout(() => outcome.resolve("late"), MACRO_MS_MAX);
  const output = keepOutput([child.stdout, child.stderr]);
  child.send({ run, folder } satisfies MacroRequest);
  const result = await outcome.promise;
  clearTimeout(timer);
  killProcessGroup(child.pid);
  await child.exited;
  rmSync(folder, { recursive: true, force: true });
  const byPlace = new Intl.Collator("en", { numeric: true }).compare;
  const macros = { calls: [...calls].sort(byPlace), modules: [...modules].sort(), printed: await output() };
  if (typeof result === "object") return { result, macros };
  if (result === "late") {
    throw new CellError(
      "DEADLINE_EXCEEDED",
      failure(run, macros, `has not finished within ${MACRO_MS_MAX / SECOND} s`),
    );
  }
  const how = child.signalCode ?? `exit code ${child.exitCode}`;
  throw new CellError("INVALID_ARGUMENT", failure(run, macros, `has ended the build with ${how}`));
}

function failure({ source }: BundlerRun, { calls, printed }: MacroUse, what: string): string {
  const listed = calls.slice(0, CALLS_LISTED_MAX).join(", ") + (calls.length > CALLS_LISTED_MAX ? ", ..." : "");
  const which = calls.length === 0
    ? "a macro"
    : `${calls.length === 1 ? "the macro" : "one of the macros"} at ${listed}`;
  return [`bundling ${source}: ${which} ${what}`, ...printed].join("\n");
}

/** Collects the streams' output. The returned function gives the last lines, once the child has exited. */
function keepOutput(streams: readonly ReadableStream<Uint8Array>[]): () => Promise<string[]> {
  let text = "";
  const read = Promise.all(streams.map(async (stream) => {
    const decoder = new TextDecoder();
    for await (const chunk of stream) {
      text = (text + decoder.decode(chunk, { stream: true })).slice(-PRINTED_LENGTH_MAX);
    }
  }));
  return async () => {
    await Promise.race([read, new Promise((resolve) => setTimeout(resolve, OUTPUT_MS_MAX).unref())]);
    return text.split("\n").filter((line) => line.trim() !== "");
  };
}
