import { existsSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { HOUR, MINUTE } from "../../lib/base/mod.ts";
import { outcomeOf } from "./junit_report.ts";
import type { Outcome } from "./pass_fail_counts.ts";

/** The number of files that run at a time: two for each core, since many tests wait for processes of their own. */
const FILES_AT_ONCE = Math.min(4, 2 * availableParallelism());

/** A test has four minutes, on a machine that may be busy. In a soak it has an hour for each unit of depth. */
const LIMIT_MS = HOUR * Number(process.env["CELL_SOAK"] ?? 0) || 4 * MINUTE;

/** Files share their process, because the runtime has its QUIC only once. */
const COMMAND = [process.execPath, "test", `--timeout=${LIMIT_MS}`, `--parallel=${FILES_AT_ONCE}`, "--no-isolate"];

/** Runs Bun's test runner over these files, and counts the tests in its JUnit report, which it writes into `folder`. */
export function runTests(files: readonly string[], folder: string, environment: Record<string, string> = {}): Outcome {
  const report = join(folder, "junit.xml");
  rmSync(report, { force: true });
  const { ONLY } = process.env;
  const filter = ONLY ? [`--test-name-pattern=${RegExp.escape(ONLY)}`, "--pass-with-no-tests"] : [];
  const paths = files.map((file) => `./${file}`);
  const run = Bun.spawnSync([...COMMAND, ...filter, "--reporter=junit", `--reporter-outfile=${report}`, ...paths], {
    // The runtime's cache may hold a source whose macro it did not run.
    env: { ...process.env, ...environment, BUN_RUNTIME_TRANSPILER_CACHE_PATH: "0" },
    stdio: ["ignore", "inherit", "inherit"],
  });
  const outcome = outcomeOf(existsSync(report) ? readFileSync(report, "utf8") : "");
  if (outcome.failed > 0 || (run.success && existsSync(report))) return outcome;
  // A runner that died, or failed outside of any test, must not look like a pass.
  return { ...outcome, failed: 1, failures: [`the run that begins with ${files[0]} failed outside of any test`] };
}
