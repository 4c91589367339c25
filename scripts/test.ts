/**
 * Runs tests, and ends with one line that counts them: `N passed, N failed`. It exits with 0 if some test passed, none failed
 * and no job remains. Before that line it lists each failure, in a line that begins with `FAILED`.
 *
 *     bun scripts/test.ts check                 the checks of types, format and lint
 *     bun scripts/test.ts short [PATH...]       every `*.test.ts`; without a path, the checks as well
 *     bun scripts/test.ts long [PATH...]        these with the further seeds of the simulations, and every `*.story.ts`
 *     bun scripts/test.ts ci [PATH...]          the stories that CI selects for this commit
 *     bun scripts/test.ts soak [PATH...]        every test and story that has a long form; CELL_SOAK sets its depth
 *     bun scripts/test.ts machines [PATH...]    the stories with emulated machines
 *
 * A path is a folder or a file. docs/internals/testing.md explains the variables ONLY, LIST, MINUTES and JOURNAL.
 */
import { join, relative, resolve } from "node:path";
import { counted, mapConcurrent, MINUTE, SECOND } from "../lib/base/mod.ts";
import { INSTALL_MS_MAX } from "../test/harness/install_tool.ts";
import { checkOut, git, ROOT, RUNS_FOLDER } from "./test_runner/checkout.ts";
import { selectForCi } from "./test_runner/ci_selection.ts";
import { recordCost } from "./test_runner/costs.ts";
import { isWithin } from "./test_runner/find_tests.ts";
import { removeAbandonedJobs } from "./test_runner/isolation.ts";
import { runJobs } from "./test_runner/job_queue.ts";
import { installersOfAll, type Job, jobsOf, type Target, TARGETS } from "./test_runner/jobs.ts";
import { Journal } from "./test_runner/journal.ts";
import { recentChanges } from "./test_runner/recent_changes.ts";
import { type Attempt, runJob } from "./test_runner/run_job.ts";
import { installSystemPackages } from "./test_runner/system_packages.ts";
import { jobsToRepeat, jobsToStart, verdictOf } from "./test_runner/verdict.ts";

const { CELL_SEED, CELL_SEEDS, CELL_SOAK, CI, JOURNAL, LIST, MINUTES, ONLY } = process.env;

/** An installer uses one core at most, and often waits for a download or for a tool that another one makes. */
const INSTALLERS_AT_ONCE = 4;

async function main([word, ...given]: string[]): Promise<boolean> {
  const target = TARGETS.find((name) => name === word);
  if (target === undefined) throw new Error(`usage: test.ts ${TARGETS.join("|")} [PATH...]`);
  if (MINUTES && !(Number(MINUTES) > 0)) throw new Error(`MINUTES has to be a number above 0, not "${MINUTES}"`);
  process.chdir(ROOT);
  const paths = given.map((path) => relative(".", path) || ".");

  const isPinned = !LIST && (MINUTES || JOURNAL || (target === "soak" && paths.length === 0));
  using journal = isPinned ? enterPinnedCommit(target, paths) : undefined;
  const jobs = target === "ci" ? jobsOfCi(paths) : jobsOf(target, paths);
  if (LIST) {
    for (const job of jobs) console.log(job.name);
    return true;
  }

  const verdict = verdictOf(jobs, await runAll(jobs, journal));
  if (verdict.remaining === 0) journal?.finish();
  console.log(`\nThe run took ${(performance.now() / SECOND).toFixed(0)} s.\n${verdict.text}`);
  return verdict.isPassed;
}

/** Opens the journal of this run, and makes a checkout of the journal's commit the working directory. */
function enterPinnedCommit(target: Target, paths: string[]): Journal {
  const head = git("rev-parse", "HEAD");
  const selection = JSON.stringify({ target, paths, ONLY, CELL_SOAK, CELL_SEED, CELL_SEEDS });
  const journal = new Journal(resolve(JOURNAL || join(RUNS_FOLDER, `${target}.jsonl`)), head, selection);
  console.log(
    `commit ${journal.commit.slice(0, 8)}, with ${counted(journal.attempts.length, "result")} in ${journal.path}`,
  );
  if (journal.commit !== head) console.log("That commit is not HEAD. To start anew on HEAD, delete the journal.");
  else if (git("status", "--porcelain") !== "") console.log("Changes that are not committed are left out.");
  process.chdir(checkOut(journal.commit, `${target}-${Bun.hash.crc32(journal.path)}`));
  return journal;
}

function jobsOfCi(paths: string[]): Job[] {
  const commitCount = Number(git("rev-list", "--count", "HEAD"));
  const { core, turn, folders, changed, leftOut } = selectForCi(jobsOf("ci", []), recentChanges(), commitCount);
  console.log(
    `SELECTED ${core.length} stories of the core, ${turn.length} whose turn it is, ${folders.length} for their folders ` +
      `and ${changed.length} for recent changes; ${leftOut.length} are left out, and make test-long runs them`,
  );
  if (git("rev-parse", "--is-shallow-repository") === "true") {
    console.log("SELECTED in a shallow clone, which hides changes");
  }
  return [...core, ...turn, ...folders, ...changed].filter((job) =>
    paths.length === 0 || isWithin(job.files[0]!, paths)
  );
}

/** Runs the jobs that the journal lacks, and then repeats failed stories. Returns all attempts, the journal's included. */
async function runAll(jobs: Job[], journal: Journal | undefined): Promise<Attempt[]> {
  const attempts = [...journal?.attempts ?? []];
  await removeAbandonedJobs();
  await installTools([...jobsToStart(jobs, attempts), ...jobsToRepeat(jobs, attempts)]);

  const interruption = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interruption.abort());
  const { signal } = interruption;
  const deadlineMs = Number(MINUTES || Infinity) * MINUTE;
  // The first job starts even if it does not fit, so that every run makes progress.
  let isFirst = true;
  const mayStart = (job: Job): boolean =>
    !signal.aborted && (isFirst || performance.now() + job.cost.wallMs < deadlineMs);

  async function run(job: Job): Promise<void> {
    isFirst = false;
    const attempt = await runJob(job, { signal, showsOutput: jobs.length === 1 });
    if (signal.aborted) return console.log(`INTERRUPTED ${job.name}\n${attempt.output}`);
    attempts.push(attempt);
    journal?.append(attempt);
    const isPassed = attempt.failures.length === 0;
    if (isPassed && attempt.passed > 0 && !ONLY) recordCost(job.name, attempt.cost);
    const progress = `[${jobs.length - jobsToStart(jobs, attempts).length}/${jobs.length}]`;
    const seconds = (attempt.cost.wallMs / SECOND).toFixed(0);
    console.log(`${progress} ${isPassed ? "ok  " : "FAIL"} ${job.name} (${attempt.passed} passed, ${seconds} s)`);
    // The long forms print figures.
    if (!isPassed || CELL_SOAK) console.log(attempt.output);
  }

  await runJobs(jobsToStart(jobs, attempts), { mayStart, run });
  await runJobs(jobsToRepeat(jobs, attempts).map((job) => ({ ...job, isExclusive: true })), { mayStart, run });
  return attempts;
}

/** A failure is printed here, and the stories that lack the tool then skip or fail. */
async function installTools(jobs: Job[]): Promise<void> {
  if (CI === "true") installSystemPackages();
  await mapConcurrent(
    Object.keys(installersOfAll(jobs)),
    INSTALLERS_AT_ONCE,
    (path) =>
      Bun.spawn([process.execPath, path], { stdio: ["ignore", "inherit", "inherit"], timeout: INSTALL_MS_MAX }).exited,
  );
}

try {
  process.exit(await main(process.argv.slice(2)) ? 0 : 1);
} catch (error) {
  console.error((error as Error).message);
  process.exit(2);
}
