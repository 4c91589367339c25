/**
 * Chooses the stories of a CI run. The choice depends only on the commit, never on the clock or the machine. Imports cannot
 * guide it, because every story depends on the whole binary; test/suite/stories_by_source.ts and the history do.
 */
import { dirname } from "node:path";
import { MINUTE, SECOND, sum } from "../../lib/base/mod.ts";
import { CORE } from "../../test/suite/core.ts";
import { STORIES_BY_SOURCE } from "../../test/suite/stories_by_source.ts";
import { isWithin } from "./find_tests.ts";
import { estimateMs } from "./job_queue.ts";
import { type Job, moduleOf } from "./jobs.ts";

/**
 * The limit of `estimateMs` for stories and their tools on two cores. It counts a tool once for each folder that needs it,
 * so the real time is about two thirds of it. The rest of CI's 30 minutes is for the build, Debian's packages, `make test`
 * and repeats.
 */
export const BUDGET_MS: number = 38 * MINUTE;
/** The part of it that the stories for recent changes may take. */
const CHANGES_MS = 2 * MINUTE;
/** Every story runs in one of this many consecutive commits. */
export const TURNS = 44;
/** A longer story, with its tools, stands for its folder only if the folder has no shorter one. */
const SHORT_MS = 25 * SECOND;
const CORES = 2;

/** All stories, by the reason for which they run. */
export interface Selection {
  readonly core: Job[];
  /** The stories whose turn it is. */
  readonly turn: Job[];
  /** One story of each folder that has none yet. */
  readonly folders: Job[];
  readonly changed: Job[];
  readonly leftOut: Job[];
}

/**
 * Takes the core, the stories whose turn it is, and one of each other folder. The stories for each of `changes` follow
 * while they fit. `commitCount` is the length of the history, which counts the turns.
 */
export function selectForCi(stories: readonly Job[], changes: readonly string[][], commitCount: number): Selection {
  const within = (path: string): Job[] =>
    rotated(stories.filter((job) => isWithin(job.files[0]!, [path])), commitCount);
  const chosen = new Set<Job>();
  const estimateWith = (job: Job): number => estimateMs([...chosen, job], CORES);
  function take(candidates: Job[], budgetMs = Infinity): Job[] {
    const before = chosen.size;
    for (const job of new Set(candidates)) if (estimateWith(job) <= budgetMs) chosen.add(job);
    return [...chosen].slice(before);
  }
  function oneOf(folder: Job[]): Job[] {
    if (folder.some((job) => chosen.has(job))) return [];
    const limitMs = Math.max(estimateMs([...chosen], CORES) + SHORT_MS, Math.min(...folder.map(estimateWith)));
    return take([rotated(folder, commitCount).find((job) => estimateWith(job) <= limitMs)!]);
  }
  const core = take(CORE.flatMap(within));
  const turn = take(turnsOf(stories)[commitCount % TURNS]!);
  const folders = [...Map.groupBy(stories, folderOf).values()].flatMap(oneOf);
  const limitMs = Math.min(BUDGET_MS, estimateMs([...chosen], CORES) + CHANGES_MS);
  const changed = take(changes.flatMap(pathsToTest).flatMap(within), limitMs);
  return { core, turn, folders, changed, leftOut: stories.filter((job) => !chosen.has(job)) };
}

/** A folder's stories count apart on Debian 13. */
export function folderOf({ files, isOnDebian13 }: Job): string {
  return `${moduleOf(files[0]!)}${isOnDebian13 ? " on Debian 13" : ""}`;
}

/** Cuts the stories into `TURNS` parts of about equal time. Neighbours stay together, since they need the same tools. */
function turnsOf(stories: readonly Job[]): Job[][] {
  const timeOf = (job: Job): number => estimateMs([{ ...job, installers: {} }], CORES);
  const turnMs = sum(stories.map(timeOf)) / TURNS;
  const turns = Array.from({ length: TURNS }, (): Job[] => []);
  let beforeMs = 0;
  for (const job of stories) {
    turns[Math.min(TURNS - 1, Math.floor(beforeMs / turnMs))]!.push(job);
    beforeMs += timeOf(job);
  }
  return turns;
}

function rotated(jobs: readonly Job[], count: number): Job[] {
  return [...jobs.slice(count % jobs.length), ...jobs.slice(0, count % jobs.length)];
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
