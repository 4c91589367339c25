/**
 * Chooses the stories of a CI run. The choice depends only on the commit, never on the clock or the machine. Imports cannot
 * guide it, because every story depends on the whole binary; test/suite/stories_by_source.ts and the history do.
 */
import { dirname } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { CORE } from "../../test/suite/core.ts";
import { STORIES_BY_SOURCE } from "../../test/suite/stories_by_source.ts";
import { isWithin } from "./find_tests.ts";
import { estimateMs } from "./job_queue.ts";
import type { Job } from "./jobs.ts";

/** The time for stories and their tools on two cores. The rest of CI's 30 minutes is for the build, Debian's packages, `make test` and repeats. */
export const BUDGET_MS: number = 20 * MINUTE;
/** The part of the budget that changes cannot use up, so that every story gets its turn. */
const SHARE_MS = 1.5 * MINUTE;
const CORES = 2;

/** All stories, by the reason for which they run. */
export interface Selection {
  readonly core: Job[];
  readonly changed: Job[];
  readonly share: Job[];
  readonly leftOut: Job[];
}

/** Takes the core, then the stories for each of `changes` while they fit, and then others in an order that `commit` decides. */
export function selectForCi(stories: readonly Job[], changes: readonly string[][], commit: string): Selection {
  const lot = (job: Job): string => Bun.SHA256.hash(commit + job.name, "hex");
  const shuffled = stories.toSorted((a, b) => lot(a) < lot(b) ? -1 : 1);
  const within = (path: string): Job[] => shuffled.filter((job) => isWithin(job.name, [path]));
  const chosen = new Set<Job>();
  function take(candidates: Job[], budgetMs: number): Job[] {
    const before = chosen.size;
    for (const job of new Set(candidates)) if (estimateMs([...chosen, job], CORES) <= budgetMs) chosen.add(job);
    return [...chosen].slice(before);
  }
  const core = take(CORE.flatMap(within), Infinity);
  const changed = take(changes.flatMap(pathsToTest).flatMap(within), BUDGET_MS - SHARE_MS);
  const share = take(shuffled, BUDGET_MS);
  return { core, changed, share, leftOut: stories.filter((job) => !chosen.has(job)) };
}

/** The stories and folders that test these changed files, the closest to any of the files first. */
function pathsToTest(files: readonly string[]): string[] {
  const ranked = files.flatMap((file) => pathsFor(file).map((path, rank) => ({ path, rank })));
  return [...new Set(ranked.sort((a, b) => a.rank - b.rank).map(({ path }) => path))];
}

function pathsFor(file: string): string[] {
  if (/\.(test|story)\.ts$/.test(file)) return [file];
  const paths: string[] = [];
  for (let path = file; path !== "."; path = dirname(path)) {
    // All of lib or test would be no selection.
    if (path !== "lib" && path !== "test") paths.push(path);
    paths.push(...STORIES_BY_SOURCE[path] ?? []);
  }
  return paths;
}
