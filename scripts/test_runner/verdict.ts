/** Decides from the attempts so far which jobs still have to run, and whether the run has passed. */
import { sum } from "../../lib/base/mod.ts";
import type { Job } from "./jobs.ts";
import type { Failure } from "./junit_report.ts";
import type { Attempt } from "./run_job.ts";
import { adviceOnMissing } from "./system_packages.ts";

/** A run with more flaky stories fails. */
const FLAKY_MAX = 2;
/** The most stories that a run repeats. It has failed in any case then, and a broken binary would cost hours. */
const REPEATS_MAX = 8;

/** The result of a run. */
export interface Verdict {
  readonly isPassed: boolean;
  /** The number of jobs that still have to run. */
  readonly remaining: number;
  /** The end of the run's output. */
  readonly text: string;
}

/** The jobs without an attempt. */
export function jobsToStart(jobs: readonly Job[], attempts: readonly Attempt[]): Job[] {
  return jobs.filter((job) => attemptsOf(job, attempts).length === 0);
}

/** The jobs that have failed once, and get a second attempt. */
export function jobsToRepeat(jobs: readonly Job[], attempts: readonly Attempt[]): Job[] {
  const failed = jobs.filter((job) => job.isRepeatable && attemptsOf(job, attempts).some(hasFailed));
  return failed.slice(0, REPEATS_MAX).filter((job) => attemptsOf(job, attempts).length === 1);
}

/** Counts each job's first attempt. A flaky story counts with its second, unless too many are flaky. */
export function verdictOf(jobs: readonly Job[], attempts: readonly Attempt[]): Verdict {
  const histories = jobs.map((job) => attemptsOf(job, attempts)).filter((history) => history.length > 0);
  const flaky = histories.filter(isFlaky).map(([first]) => first!);
  const isTooFlaky = flaky.length > FLAKY_MAX;
  const counting = histories.map((history) => history[isFlaky(history) && !isTooFlaky ? 1 : 0]!);
  const failures = counting.flatMap((attempt) => attempt.failures);
  const passed = sum(counting.map((attempt) => attempt.passed));
  const remaining = [...jobsToStart(jobs, attempts), ...jobsToRepeat(jobs, attempts)];
  const lines = [
    ...flaky.map((first) => `The first output of ${first.job}:\n${first.output}`),
    ...remaining.map((job) => `REMAINING ${job.name}`),
    ...adviceOnMissing(counting.flatMap((attempt) => attempt.missing)),
    ...flaky.flatMap((first) => first.failures).map((failure) => lineOf("FLAKY", failure)),
    ...isTooFlaky ? [`FLAKY stories count as failed: there are ${flaky.length}, and ${FLAKY_MAX} are tolerated`] : [],
    ...failures.map((failure) => lineOf("FAILED", failure)),
    `${sum(counting.map((attempt) => attempt.skipped))} skipped`,
    `${passed} passed, ${failures.length} failed${remaining.length > 0 ? `, ${remaining.length} remaining` : ""}`,
  ];
  const isPassed = passed > 0 && failures.length === 0 && remaining.length === 0;
  return { isPassed, remaining: remaining.length, text: lines.join("\n") };
}

function attemptsOf(job: Job, attempts: readonly Attempt[]): Attempt[] {
  return attempts.filter((attempt) => attempt.job === job.name);
}

/** A second attempt that only skipped the failed test has not passed it. */
function isFlaky([first, second]: readonly Attempt[]): boolean {
  return second !== undefined && !hasFailed(second) &&
    (second.passed > first!.passed || second.skipped <= first!.skipped);
}

function hasFailed(attempt: Attempt): boolean {
  return attempt.failures.length > 0;
}

function lineOf(word: string, { place, title, message }: Failure): string {
  return `${word} ${place} ${title}: ${message}`;
}
