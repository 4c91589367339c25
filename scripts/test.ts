/**
 * Runs tests, and ends with one line that counts them: `N passed, N failed`. It exits with 0 if some test passed and none failed.
 * Before that line it repeats each failure, in a line that begins with `FAILED`.
 *
 *     bun scripts/test.ts short [PATH...]    every `*.test.ts`; without a path, the checks of types, format and lint as well
 *     bun scripts/test.ts long [PATH...]     every `*.story.ts`, and the further seeds of the simulations
 *     bun scripts/test.ts all [PATH...]      both
 *     bun scripts/test.ts soak [PATH...]     every test and story that has a long form; CELL_SOAK sets its depth
 *
 * A path is a folder or a file. ONLY=word runs only the tests with that word in their title. Only `all` and CI=true install
 * system packages; otherwise a test that lacks one is skipped, and the last lines say how to get it.
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MISSING_FILE_VARIABLE } from "../lib/base/testing/missing_tools.ts";
import { runTests } from "./test_runner/run_tests.ts";
import { CHECKS, runCheck } from "./test_runner/static_checks.ts";
import { installersOf, isExclusive, selectTests, TARGETS } from "./test_runner/find_tests.ts";
import { type Job, runJobs } from "./test_runner/job_queue.ts";
import { type Outcome, total } from "./test_runner/pass_fail_counts.ts";
import { adviceOnMissing, installSystemPackages } from "./test_runner/system_packages.ts";

const [word, ...paths] = process.argv.slice(2);
const target = TARGETS.find((name) => name === word) ?? fail(`usage: test.ts ${TARGETS.join("|")} [PATH...]`);
process.chdir(join(import.meta.dir, ".."));

const startedAtMs = performance.now();
for (const path of paths) {
  if (!existsSync(path)) fail(`${path}: no such file or folder`);
  if (Object.values(selectTests(target, [path])).flat().length === 0) {
    fail(`${path}: no tests for this target; docs/internals/developing.md says which target runs which files`);
  }
}
const { tests, stories, simulations } = selectTests(target, paths);

const reports = mkdtempSync(join(tmpdir(), "cell-report-"));
const missingFile = join(reports, "missing");
process.env[MISSING_FILE_VARIABLE] = missingFile;
const outcomes: Outcome[] = [];
try {
  if (target === "all" || process.env["CI"] === "true") installSystemPackages();
  for (const installer of installersOf(stories)) {
    // A failure is printed here, and the stories that lack the tool then skip or fail.
    Bun.spawnSync([process.execPath, installer], { env: process.env, stdio: ["ignore", "inherit", "inherit"] });
  }
  const isWhole = paths.length === 0 && !process.env["ONLY"];
  if (isWhole && (target === "short" || target === "all")) outcomes.push(...CHECKS.map(runCheck));
  // Short tests share a few processes. A long one gets its own.
  const [short, long] = target === "soak" ? [[], tests] : [tests, simulations];
  if (short.length > 0) outcomes.push(await runTests(short, { reports }));
  outcomes.push(...await runJobs([...long, ...stories].map((file, _, files) => jobOf(file, files.length === 1))));
  for (const line of adviceOnMissing(missingFile)) console.log(line);
} finally {
  rmSync(reports, { recursive: true, force: true });
}

const { passed, failed, skipped, failures } = total(outcomes);
for (const failure of failures) console.log(`FAILED ${failure}`);
console.log(`${skipped} skipped, ${((performance.now() - startedAtMs) / 1000).toFixed(0)} s`);
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 && passed > 0 ? 0 : 1);

function jobOf(file: string, isOnly: boolean): Job<Outcome> {
  const runsAlone = isOnly || isExclusive(file);
  const environment: Record<string, string> = simulations.includes(file) ? { CELL_LONG: "1" } : {};
  return { isExclusive: runsAlone, run: () => runTests([file], { reports, environment, holdsOutput: !runsAlone }) };
}

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}
