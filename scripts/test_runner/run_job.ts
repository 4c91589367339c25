import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { HOUR, MINUTE, SECOND } from "../../lib/base/mod.ts";
import { MISSING_FILE_VARIABLE } from "../../lib/base/testing/missing_tools.ts";
import { BUN } from "./checkout.ts";
import type { Cost } from "./costs.ts";
import { hasUserland, USERLAND } from "./debian_userland.ts";
import { HAS_NAMESPACES, Isolation } from "./isolation.ts";
import type { Job } from "./jobs.ts";
import { type Outcome, outcomeOf } from "./junit_report.ts";
import { SKIPPED_EXIT_CODE } from "./static_checks.ts";

const { CI, CELL_SEEDS, CELL_SOAK, ONLY } = process.env;

/** A test has four minutes, on a machine that may be busy. In a soak it has an hour for each unit of depth. */
const TEST_MS_MAX = HOUR * Number(CELL_SOAK ?? (CELL_SEEDS ? 1 : 0)) || 4 * MINUTE;
/** The most tests of a file that `test.concurrent` runs at once. The queue does not see their load. */
const CONCURRENCY_MAX = 3;

/** One run of a job. */
export interface Attempt extends Outcome {
  /** The job's name. */
  readonly job: string;
  readonly cost: Cost;
  readonly output: string;
  /** The tools for want of which tests were skipped. */
  readonly missing: readonly string[];
}

/** How `runJob` runs a job. */
export interface RunOptions {
  /** Kills the job. */
  readonly signal: AbortSignal;
  /** Whether the output goes to the terminal as it comes, instead of into the result. */
  readonly showsOutput: boolean;
  /** The time after which a job counts as hanging. @default four times the limit of a test, or twice the job's cost */
  readonly limitMs?: number;
}

/** Runs a job in isolation. When it resolves, the job's processes and files are gone. */
export async function runJob(
  job: Job,
  { signal, showsOutput, limitMs = Math.max(4 * TEST_MS_MAX, 2 * job.cost.wallMs) }: RunOptions,
): Promise<Attempt> {
  if (job.isOnDebian13 && !(HAS_NAMESPACES && hasUserland())) return withoutUserland(job);
  await using isolation = new Isolation();
  const read = (name: string): string => {
    const path = join(isolation.outside, name);
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  };
  // A file instead of a pipe, which an agent that a failed test has left running would keep open.
  const log = openSync(join(isolation.outside, "output"), "a");
  const startedAtMs = performance.now();
  const child = isolation.spawn(job.command ?? testCommand(job.files, join(isolation.inside, "junit.xml")), {
    env: {
      ...process.env,
      ...job.environment,
      ...job.isOnDebian13 && { USERLAND },
      [MISSING_FILE_VARIABLE]: join(isolation.inside, "missing"),
      // The runtime's cache may hold a source whose macro it did not run.
      BUN_RUNTIME_TRANSPILER_CACHE_PATH: "0",
    },
    output: showsOutput ? "inherit" : log,
    needsNetwork: job.needsNetwork ?? false,
  });
  closeSync(log);
  const stop = AbortSignal.any([signal, AbortSignal.timeout(limitMs)]);
  stop.onabort = () => child.kill("SIGKILL");
  const exit = await child.exited;

  const report = read("junit.xml");
  const attempt: Attempt = {
    ...outcomeOf(report),
    job: job.name,
    cost: { wallMs: performance.now() - startedAtMs, cpuMs: Number(child.resourceUsage()!.cpuTime.total) / 1000 },
    output: read("output"),
    missing: read("missing").split("\n").filter(Boolean),
  };
  if (job.command && exit === 0) return { ...attempt, passed: 1 };
  if (job.command && exit === SKIPPED_EXIT_CODE) return { ...attempt, skipped: 1, missing: ["a Deno that runs here"] };
  const isExplained = attempt.failures.length > 0 && !attempt.output.includes("# Unhandled error between tests");
  if (isExplained || (exit === 0 && report !== "")) return attempt;
  // A process that died, or failed outside of any test, must not look like a pass.
  const message = stop.aborted ? `was killed after ${limitMs / SECOND} s` : `exited with ${exit}`;
  return { ...attempt, failures: [...attempt.failures, { place: job.name, title: "the job", message }] };
}

/** Root has to have the userland in CI. Other users cannot install it. */
function withoutUserland({ name }: Job): Attempt {
  const attempt = { job: name, passed: 0, skipped: 0, failures: [], cost: { wallMs: 0, cpuMs: 0 }, output: "" };
  if (CI !== "true" || !HAS_NAMESPACES) return { ...attempt, skipped: 1, missing: ["mmdebstrap"] };
  return { ...attempt, failures: [{ place: name, title: "the job", message: "lacks Debian 13" }], missing: [] };
}

function testCommand(files: readonly string[], report: string): string[] {
  return [
    ...[BUN, "test", `--timeout=${TEST_MS_MAX}`, `--max-concurrency=${CONCURRENCY_MAX}`, "--only-failures"],
    ...["--reporter=junit", `--reporter-outfile=${report}`],
    ...ONLY ? [`--test-name-pattern=${RegExp.escape(ONLY)}`, "--pass-with-no-tests"] : [],
    ...files.map((file) => `./${file}`),
  ];
}
