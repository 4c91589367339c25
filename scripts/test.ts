/**
 * Runs every check and every test, and ends with one line that counts them: `N passed, N failed`. A skipped test says
 * why where it is skipped, and is counted on the line before. The exit code agrees with the last line. With arguments, only
 * the tests in these files and folders run, and no other check.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";

const root = join(import.meta.dir, "..");

interface Outcome {
  passed: number;
  failed: number;
  skipped: number;
}

/** One command that counts as one test. */
function check(title: string, command: string[]): Outcome {
  const run = Bun.spawnSync(command, { cwd: root, stdout: "pipe", stderr: "pipe", stdin: "ignore" });
  console.log(`${run.success ? "ok  " : "FAIL"} ${title}`);
  if (!run.success) console.log(`${run.stdout}${run.stderr}`);
  return { passed: run.success ? 1 : 0, failed: run.success ? 0 : 1, skipped: 0 };
}

/** Files of tests that run at a time: two for each core, since many of them wait for processes of their own. */
const AT_ONCE = Math.min(4, 2 * availableParallelism());

/** A test has two minutes, on a machine that may be busy. In a soak it has an hour for each unit of depth. */
const LIMIT_MS = 3_600_000 * Number(process.env["CELL_SOAK"] ?? 0) || 120_000;

/** Files share their process, because the runtime has its QUIC only once. */
const TEST_COMMAND = [process.execPath, "test", `--timeout=${LIMIT_MS}`, `--parallel=${AT_ONCE}`, "--no-isolate"];

/** The runtime keeps what it made of a source, and may have kept one whose macro it did not run. */
const TEST_ENVIRONMENT = { ...process.env, BUN_RUNTIME_TRANSPILER_CACHE_PATH: "0" };

/** Bun's test runner over these paths, or the whole project without any, counted from its JUnit report. */
function unitAndProcessTests(paths: readonly string[]): Outcome {
  const folder = mkdtempSync(join(tmpdir(), "cell-report-"));
  const report = join(folder, "junit.xml");
  try {
    const run = Bun.spawnSync([...TEST_COMMAND, "--reporter=junit", `--reporter-outfile=${report}`, ...paths], {
      cwd: root,
      env: TEST_ENVIRONMENT,
      stdout: "inherit",
      stderr: "inherit",
      stdin: "ignore",
    });
    const outcome = readReport(report);
    // A runner that died or failed outside of any test must not look like a pass.
    if (!run.success && outcome.failed === 0) outcome.failed = 1;
    return outcome;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function readReport(path: string): Outcome {
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch {
    return { passed: 0, failed: 1, skipped: 0 };
  }
  const total = text.match(/<testsuites\b[^>]*>/)?.[0] ?? "";
  const count = (name: string): number => Number(total.match(new RegExp(`\\b${name}="(\\d+)"`))?.[1] ?? 0);
  const failed = count("failures") + count("errors");
  const skipped = count("skipped");
  return { passed: count("tests") - failed - skipped, failed, skipped };
}

const started = performance.now();
const paths = process.argv.slice(2);
const outcomes = paths.length > 0 ? [] : [
  check("type check", [process.execPath, "check"]),
  check("type check of the examples", [process.execPath, "check", "-p", "examples"]),
  check("cores pass deno check", ["scripts/check-cores.sh"]),
  check("formatting", ["scripts/deno.sh", "fmt", "--check"]),
  check("lint", ["scripts/deno.sh", "lint"]),
];
outcomes.push(unitAndProcessTests(paths));
const sum = (name: keyof Outcome): number => outcomes.reduce((total, outcome) => total + outcome[name], 0);
const [passed, failed, skipped] = [sum("passed"), sum("failed"), sum("skipped")];
console.log(`${skipped} skipped, ${((performance.now() - started) / 1000).toFixed(0)} s`);
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 && passed > 0 ? 0 : 1);
