import { Option } from "@commander-js/extra-typings";
import { mkdtempDisposableSync, statSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { answerWithin, SECOND, TIMER_MS_MAX } from "../../lib/base/mod.ts";
import { isAppFolder } from "../../lib/project/app/mod.ts";
import { configIn, macroFailuresOfTests } from "../../lib/package/mod.ts";
import { testCommand } from "../../lib/project/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { durationWithin } from "../options/duration.ts";
import { ProcessTree } from "../process/process_tree.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { signalExitCode, SignalRelay } from "../process/signal_relay.ts";
import { say } from "../terminal/stderr.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";
import { printJson } from "../terminal/stdout.ts";
import { STDERR } from "../terminal/tty.ts";
import { textIfReadable } from "../../lib/host/sys/mod.ts";
import { testReportOf } from "./test_report.ts";

/** If the tests still run after this time, the command checks whether a macro has failed. */
const MACRO_CHECK_AFTER_MS = 3 * SECOND;

/** `cell test` */
export function command(): AnyCommand {
  return createCommand("test", {
    description: 'Run *.test.ts files (node:test or bun:test) with "cell" and "cell:NAME". ' +
      'mock() of "cell/test" stands in for another service.',
    examples: [
      ["cell test", "all tests below this folder"],
      ["cell test shop.test.ts --watch", "one file, again on every change"],
      ["cell test --filter refund", "the tests whose names match"],
    ],
    notes: "A service without a mock is called where it runs on this machine.",
  })
    .argument("[paths...]", "files of tests, or folders with them")
    .option("-f, --filter <pattern>", "only tests whose names match this expression")
    .option("-w, --watch", "run again when a file changes")
    .option("--timeout <duration>", "the longest that one test may take (default: 5s)", durationWithin(1, TIMER_MS_MAX))
    .option("--coverage", "say which lines the tests have run")
    .option("--update-snapshots", "write snapshots anew")
    .option("--junit <file>", "write a report for CI")
    .addOption(new Option("--json", "print { passed, failed, skipped, failures }").conflicts("watch"))
    .action(async (paths, { filter, watch, timeout, coverage, updateSnapshots, json, ...given }) => {
      using folder = json && given.junit === undefined
        ? mkdtempDisposableSync(join(tmpdir(), "cell-test-"))
        : undefined;
      const junit = given.junit ?? (folder && join(folder.path, "report.xml"));
      const places = paths.length === 0 ? ["."] : paths;
      warnUntrustedFiles(places);
      const { command, env, runtimeOptions } = await testCommand(paths, [
        ...(filter === undefined ? [] : [`--test-name-pattern=${filter}`]),
        ...(watch ? ["--watch"] : []),
        ...(timeout === undefined ? [] : [`--timeout=${Math.ceil(timeout)}`]),
        ...(coverage ? ["--coverage"] : []),
        ...(updateSnapshots ? ["--update-snapshots"] : []),
        ...(junit === undefined ? [] : ["--reporter=junit", `--reporter-outfile=${junit}`]),
      ]);
      // The runner writes no report if it runs no test, and an earlier one must not count instead.
      if (json && statSync(junit!, { throwIfNoEntry: false })?.isFile()) truncateSync(junit!);
      const signals = new SignalRelay();
      const runner = Bun.spawn(command, {
        env: { ...environmentBeside(paths[0] ?? "."), ...process.env, ...env },
        stdio: ["inherit", json ? STDERR : "inherit", "inherit"],
      });
      signals.onSignal = (signal) => runner.kill(signal);
      const isSlow = await answerWithin(runner.exited.then(() => false), MACRO_CHECK_AFTER_MS, () => true);
      // Look for failed macros separately, because Bun's test runner drops the message of a macro that throws. If a
      // test imports the file that calls the macro, the runner also hangs.
      const failures = isSlow || runner.exitCode === EXIT.failed
        ? await macroFailuresOfTests(places, runtimeOptions, selfCommand("__macros"))
          .catch((error) => giveUp(runner, error))
        : [];
      for (const line of failures) say(line);
      if (failures.length > 0 && runner.exitCode === null) {
        say("The tests may hang because of that. Ctrl-C ends them.");
      }
      await runner.exited;
      process.exitCode = runner.exitCode ?? signalExitCode(runner.signalCode!);
      if (json) await printJson(testReportOf(textIfReadable(junit!) ?? "", runner.exitCode === EXIT.ok));
    });
}

/** Ends a runner that hangs in a macro, and throws `error`. A runner that has ended by itself keeps its result. */
async function giveUp(runner: Bun.Subprocess, error: unknown): Promise<string[]> {
  if (runner.exitCode !== null || runner.signalCode !== null) return [];
  ProcessTree.ofChild(runner).signal("SIGKILL");
  await runner.exited;
  throw error;
}

/** Returns `[cell.env]` of the working directory, overridden by that of the tests' folder. */
function environmentBeside(path: string): Record<string, string> {
  const folder = statSync(path).isDirectory() ? resolve(path) : dirname(resolve(path));
  const variablesOf = (place: string) => isAppFolder(place) ? {} : configIn(place).env;
  return { ...variablesOf(process.cwd()), ...variablesOf(folder) };
}
