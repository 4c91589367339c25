import { MINUTE } from "../../lib/base/mod.ts";
import type { Job } from "./jobs.ts";
import type { Attempt } from "./run_job.ts";

const COST = { wallMs: MINUTE, cpuMs: MINUTE };

/** A job that uses a core for a minute. */
export function job(name: string, fields: Partial<Job> = {}): Job {
  return { name, files: [name], cost: COST, ...fields };
}

/** An attempt in which one test passed, and the tests with these titles failed. */
export function attempt(job: string, ...titles: string[]): Attempt {
  const failures = titles.map((title) => ({ place: job, title, message: "differs" }));
  return { job, passed: 1, skipped: 0, failures, cost: COST, output: `output of ${titles}`, missing: [] };
}
