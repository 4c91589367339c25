/**
 * Runs long tests side by side. Some tests mostly wait, and others use every core. A fixed number at a time would
 * either leave the cores idle or starve the tests that depend on timing, so the load decides when the next one starts.
 */
import { availableParallelism, cpus } from "node:os";
import { SECOND, sum } from "../../lib/base/mod.ts";

/** The load is measured over this time, which is long enough for a new test to have started its processes. */
const SAMPLE_MS = 2 * SECOND;
/** The cores count as having spare time if they were idle for more than this share of the sample. */
const IDLE_SHARE_MIN = 0.15;

/** One run of tests. */
export interface Job<T> {
  /** Whether no other job may run beside it. */
  readonly isExclusive: boolean;
  run(): Promise<T>;
}

/** How many jobs run at a time. */
export interface Limits {
  /** The number of jobs that run regardless of the load. */
  readonly jobsMin: number;
  readonly jobsMax: number;
  /** Watches the cores for a while, and says whether they had spare time. */
  hasSpareTime(): Promise<boolean>;
}

/** The limits for this machine. */
export const LIMITS: Limits = {
  jobsMin: Math.min(2, availableParallelism()),
  jobsMax: Math.min(4, 2 * availableParallelism()),
  async hasSpareTime() {
    const before = cpuTimes();
    await Bun.sleep(SAMPLE_MS);
    const after = cpuTimes();
    return after.idleMs - before.idleMs > IDLE_SHARE_MIN * (after.totalMs - before.totalMs);
  },
};

/** Runs the exclusive jobs one after the other, and then starts the others in their order. */
export async function runJobs<T>(jobs: readonly Job<T>[], limits: Limits = LIMITS): Promise<T[]> {
  const results: Promise<T>[] = [];
  for (const job of jobs.filter(({ isExclusive }) => isExclusive)) {
    results.push(job.run());
    await results.at(-1);
  }
  const running = new Set<Promise<T>>();
  for (const job of jobs.filter(({ isExclusive }) => !isExclusive)) {
    while (running.size >= limits.jobsMin) {
      const sample = running.size < limits.jobsMax ? [limits.hasSpareTime()] : [];
      const ends = [...running].map((result) => result.then(() => false));
      if (await Promise.race([...sample, ...ends])) break;
    }
    const result: Promise<T> = job.run().finally(() => running.delete(result));
    running.add(result);
    results.push(result);
  }
  return await Promise.all(results);
}

function cpuTimes(): { idleMs: number; totalMs: number } {
  const times = cpus().map((cpu) => cpu.times);
  return { idleMs: sum(times.map(({ idle }) => idle)), totalMs: sum(times.flatMap((time) => Object.values(time))) };
}
