/** Divides a target into jobs. A job is one process: a check, the short tests of a folder, a story, or one seed of a story. */
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { ON_DEBIAN_13 } from "../../test/suite/debian_13.ts";
import { NEVER_REPEATED } from "../../test/suite/never_repeated.ts";
import { type Cost, costOf } from "./costs.ts";
import { installersOf, installTimeOf, isStory, isWithin, testsIn } from "./find_tests.ts";
import { CHECKS } from "./static_checks.ts";

/** The kinds of runs, as `scripts/test.ts` describes them. */
export const TARGETS = ["check", "short", "long", "ci", "soak", "machines"] as const;
export type Target = typeof TARGETS[number];

/** One process of a run. */
export interface Job {
  /** Identifies the job in the output, the journal and the table of costs. */
  readonly name: string;
  /** The files for Bun's test runner; none for a check. */
  readonly files: readonly string[];
  /** The command of a check, which counts as one test. */
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly cost: Cost;
  /** See `installersOf`. */
  readonly installers?: Readonly<Record<string, number>>;
  /** Jobs of an earlier round start first, so a soak runs every file before any second seed. @default 1 */
  readonly round?: number;
  /** Whether no other job may run beside it. */
  readonly isExclusive?: boolean;
  /** Whether it gets a second attempt after a failure. */
  readonly isRepeatable?: boolean;
  /** Whether it downloads packages, and so keeps the machine's network. */
  readonly needsNetwork?: boolean;
  /** Whether it runs with the programs of `debian_userland.ts`. */
  readonly isOnDebian13?: boolean;
}

/** The stories with emulated machines. They have a target of their own. */
const MACHINES = "test/machines";
const USERLAND_INSTALLER = "scripts/test_runner/debian_userland.ts";

// A file shows its kind by the names that it imports from lib/base/testing and lib/base/sim.
const HAS_LONG_FORM = /\b(seedCount|inLongRun)\b/;
const HAS_SOAK_FORM =
  /\b(IS_SOAK|inSoak|soakSize|seedCount|propertySeeds|forEachSeed|chooseSeeds|RUN_SEED|fast-check)\b/;
const IS_SIMULATION = /\/sim\/|\b(seedCount|propertySeeds|forEachFixedSeed|RUN_SEED|SEED|fast-check)\b/;

/** The jobs for these folders and files, or for the whole project without any. Throws if a path has none. */
export function jobsOf(target: Target, paths: readonly string[]): Job[] {
  const checks = CHECKS.map((check) => ({ ...check, files: [], cost: costOf(check.name) }));
  if (target === "check") return checks;
  const whole = target === "machines" ? MACHINES : ".";
  const files = [...new Set((paths.length > 0 ? paths : [whole]).flatMap((path) => filesOf(target, path)))].sort();
  if (target === "soak") return files.flatMap(soakJobs);
  const isLong = (file: string): boolean => isStory(file) || (target !== "short" && HAS_LONG_FORM.test(sourceOf(file)));
  if (target === "ci") {
    return files.filter((file) => isLong(file) && !/@not in CI\b/.test(sourceOf(file))).flatMap(longJobs);
  }
  const groups = Map.groupBy(files.filter((file) => !isLong(file)), (file) => groupOf(file, paths));
  return [
    ...paths.length === 0 && target !== "machines" && !process.env["ONLY"] ? checks : [],
    ...[...groups].map(([name, files]) => ({ name, files, cost: costOf(name) })),
    ...files.filter(isLong).flatMap(longJobs),
  ];
}

/** The installers of all these jobs, each once, with their times. */
export function installersOfAll(jobs: readonly Job[]): Record<string, number> {
  return Object.assign({}, ...jobs.map((job) => job.installers));
}

function filesOf(target: Target, path: string): string[] {
  const files = testsIn(path).filter((file) => {
    if (isWithin(file, [MACHINES]) !== (target === "machines")) return false;
    if (target === "soak") return HAS_SOAK_FORM.test(sourceOf(file));
    return target !== "short" || !isStory(file) || file === path;
  });
  if (files.length > 0) return files;
  throw new Error(`${path}: no tests for this target; docs/internals/testing.md says which target runs which files`);
}

/** The module of a test, such as lib/store, test/exec or cmd. */
export function moduleOf(file: string): string {
  return dirname(file).split("/", isWithin(file, ["lib", "test"]) ? 2 : 1).join("/");
}

/** Short tests share a process with the others of their module, or of the part of it in `paths`. */
function groupOf(file: string, paths: readonly string[]): string {
  const module = moduleOf(file);
  return paths.find((path) => isWithin(file, [path]) && isWithin(path, [module])) ?? module;
}

function longJobs(file: string): Job[] {
  const job = longJob(file);
  if (!isStory(file) || !isWithin(file, ON_DEBIAN_13)) return [job];
  const installers = { ...job.installers, [USERLAND_INSTALLER]: installTimeOf(USERLAND_INSTALLER) };
  return [job, { ...job, name: `${file} on Debian 13`, installers, isOnDebian13: true }];
}

function longJob(file: string): Job {
  const tags = sourceOf(file);
  return {
    name: file,
    files: [file],
    environment: { CELL_LONG: "1" },
    cost: costOf(file),
    installers: isStory(file) ? installersOf(file) : {},
    isExclusive: /@exclusive\b(?! in a soak)/.test(tags),
    isRepeatable: isStory(file) && !isWithin(file, NEVER_REPEATED) && !IS_SIMULATION.test(sourceOf(file)),
    needsNetwork: /@network\b/.test(tags),
  };
}

/**
 * One job, or one for each seed of a story with the tag `@soak N seeds of M minutes`. None is repeated, because a second
 * attempt may draw other seeds.
 */
function soakJobs(file: string): Job[] {
  const { CELL_SEED, CELL_SOAK = "1" } = process.env;
  const [, seeds, minutes = 2 * Number(CELL_SOAK)] = /@soak (?:(\d+) seeds of )?(\d+) minutes/.exec(sourceOf(file)) ??
    [];
  const wallMs = Number(minutes) * MINUTE;
  const job: Job = {
    ...longJob(file),
    name: `${file} soak`,
    cost: { wallMs, cpuMs: isWithin(file, ["test"]) ? wallMs / 2 : wallMs },
    isExclusive: /@exclusive\b/.test(sourceOf(file)),
    isRepeatable: false,
  };
  if (seeds === undefined || CELL_SEED !== undefined) return [job];
  return Array.from({ length: Number(seeds) * Number(CELL_SOAK) }, (_, index) => index + 1)
    .map((seed) => ({ ...job, name: `${file} seed ${seed}`, environment: { CELL_SEED: String(seed) }, round: seed }));
}

function sourceOf(file: string): string {
  return readFileSync(file, "utf8");
}
