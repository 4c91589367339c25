import { closeSync, existsSync, mkdtempSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { HOUR, MINUTE } from "../../lib/base/mod.ts";
import { LIMITS } from "./job_queue.ts";
import { outcomeOf } from "./junit_report.ts";
import type { Outcome } from "./pass_fail_counts.ts";

/** A test has four minutes, on a machine that may be busy. In a soak it has an hour for each unit of depth. */
const LIMIT_MS = HOUR * Number(process.env["CELL_SOAK"] ?? 0) || 4 * MINUTE;

/** Files share their process, because the runtime has its QUIC only once. */
const PARALLEL = [`--parallel=${LIMITS.jobsMax}`, "--no-isolate"];

/** How `runTests` runs its files. */
export interface RunOptions {
  /** A folder for reports, which the caller removes. */
  readonly reports: string;
  readonly environment?: Record<string, string>;
  /** Whether the output is printed only at the end, so that it does not mix with that of other runs. */
  readonly holdsOutput?: boolean;
}

/** Runs Bun's test runner over these files, and counts the tests in its JUnit report. */
export async function runTests(files: readonly string[], options: RunOptions): Promise<Outcome> {
  const folder = mkdtempSync(join(options.reports, "run-"));
  const [report, log] = [join(folder, "junit.xml"), join(folder, "output")];
  const { ONLY } = process.env;
  const command = [
    ...[process.execPath, "test", `--timeout=${LIMIT_MS}`, "--reporter=junit", `--reporter-outfile=${report}`],
    ...files.length > 1 ? PARALLEL : [],
    ...ONLY ? [`--test-name-pattern=${RegExp.escape(ONLY)}`, "--pass-with-no-tests"] : [],
    ...files.map((file) => `./${file}`),
  ];
  // A file instead of a pipe, which an agent that a failed test has left running would keep open.
  const output = options.holdsOutput ? openSync(log, "a") : "inherit";
  if (options.holdsOutput) console.error(`started ${files.join(" ")} > ${log}`);
  const exit = await Bun.spawn(command, {
    // The runtime's cache may hold a source whose macro it did not run.
    env: { ...process.env, ...options.environment, BUN_RUNTIME_TRANSPILER_CACHE_PATH: "0" },
    stdio: ["ignore", output, output],
  }).exited;
  if (output !== "inherit") {
    closeSync(output);
    console.error(readFileSync(log, "utf8"));
  }
  const outcome = outcomeOf(existsSync(report) ? readFileSync(report, "utf8") : "");
  if (outcome.failed > 0 || (exit === 0 && existsSync(report))) return outcome;
  // A runner that died, or failed outside of any test, must not look like a pass.
  return { ...outcome, failed: 1, failures: [`the run that begins with ${files[0]} failed outside of any test`] };
}
