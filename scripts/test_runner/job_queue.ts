/**
 * Runs jobs side by side. Some mostly wait, and others use a whole core. A fixed number at a time would either leave the
 * cores idle or starve the product's timers, so the jobs' recorded use of the processor decides how many run.
 */
import { availableParallelism } from "node:os";
import { sum } from "../../lib/base/mod.ts";
import { installersOfAll, type Job } from "./jobs.ts";

/** A further job starts while the running ones use less than this share of the cores. The rest is for their bursts. */
const LOAD_SHARE_MAX = 0.8;
/** A job counts as at least this much of a core, which limits two cores to four jobs. More would let leases expire. */
const LOAD_MIN = 0.41;

/** The decisions and the work that a queue leaves to its caller. */
export interface QueueOptions {
  /** Asked when it is the job's turn. A job that may not start is left out. */
  mayStart(job: Job): boolean;
  run(job: Job): Promise<void>;
  /** @default the number of this machine */
  readonly cores?: number;
}

/** Runs the jobs round by round: the longest first, so that none runs alone at the end, and the exclusive ones last. */
export async function runJobs(jobs: readonly Job[], options: QueueOptions): Promise<void> {
  const { mayStart, run, cores = availableParallelism() } = options;
  const rank = (job: Job): number => 2 * (job.round ?? 1) + (job.isExclusive ? 1 : 0);
  const running = new Map<Job, Promise<void>>();
  try {
    for (const job of jobs.toSorted((a, b) => rank(a) - rank(b) || b.cost.wallMs - a.cost.wallMs)) {
      while (!hasRoom(job, [...running.keys()], cores)) await Promise.race(running.values());
      if (mayStart(job)) running.set(job, run(job).finally(() => running.delete(job)));
    }
    await Promise.all(running.values());
  } finally {
    // After an error, the other jobs still have to remove their processes.
    await Promise.allSettled(running.values());
  }
}

/** About how long many jobs take on a new machine, with their installers. */
export function estimateMs(jobs: readonly Job[], cores: number): number {
  const installMs = sum(Object.values(installersOfAll(jobs)));
  const shareOf = (job: Job): number => job.isExclusive ? 1 : loadOf(job) / cores;
  return installMs + sum(jobs.map((job) => shareOf(job) * job.cost.wallMs));
}

function hasRoom(job: Job, running: readonly Job[], cores: number): boolean {
  if (running.length === 0) return true;
  return ![job, ...running].some(({ isExclusive }) => isExclusive) && sum(running.map(loadOf)) < LOAD_SHARE_MAX * cores;
}

function loadOf({ cost }: Job): number {
  return Math.max(LOAD_MIN, cost.cpuMs / cost.wallMs);
}
