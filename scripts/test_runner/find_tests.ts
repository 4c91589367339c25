/** Finds tests by their names. All paths are relative to the root of the project, which is the working directory. */
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";

/** The kinds of runs, as `scripts/test.ts` describes them. */
export const TARGETS = ["short", "long", "all", "soak"] as const;

/** The files of a run. */
export interface Selection {
  /** Files named `*.test.ts`. */
  readonly tests: readonly string[];
  /** Files named `*.story.ts`. */
  readonly stories: readonly string[];
  /** Those `*.test.ts` that have further seeds for a long run (`seedCount` of lib/base/testing). */
  readonly simulations: readonly string[];
}

const FOLDERS = ["bench", "cmd", "lib", "scripts", "sdk", "test"];
/** The peers of the benchmarks bring tests of their own. */
const FOREIGN = /^bench\/peers\/|(?:^|\/)node_modules\//;
/** A script of this name installs what the stories in its folder and below need. */
const INSTALLER = "install_tools.ts";

/** The tests in these folders and files, or in the whole project without any. `short` and `long` run any test that is named. */
export function selectTests(target: typeof TARGETS[number], paths: readonly string[]): Selection {
  const given = paths.length > 0 ? paths.map((path) => relative(".", path) || ".") : FOLDERS;
  const files = [...new Set(given.flatMap(filesIn))].sort().filter((file) => target !== "soak" || hasSoakForm(file));
  const unitTests = files.filter((file) => file.endsWith(".test.ts"));
  const simulations = target === "long" || target === "all" ? unitTests.filter(hasFurtherSeeds) : [];
  const runs = (file: string, isInTarget: boolean): boolean => isInTarget || given.includes(file);
  return {
    tests: unitTests.filter((file) => runs(file, target !== "long") && !simulations.includes(file)),
    stories: files.filter((file) => file.endsWith(".story.ts") && runs(file, target !== "short")),
    simulations,
  };
}

/** The scripts that have to run before these stories. */
export function installersOf(stories: readonly string[]): string[] {
  const folders = new Set(stories.map((story) => dirname(story)));
  for (const folder of folders) folders.add(dirname(folder));
  return [...folders].map((folder) => join(folder, INSTALLER)).filter((path) => existsSync(path));
}

/** Whether a story has the tag `@exclusive`. It needs the whole machine, for example to check a promised time limit. */
export function isExclusive(file: string): boolean {
  return /@exclusive\b/.test(readFileSync(file, "utf8"));
}

function filesIn(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  if (path === ".") return FOLDERS.flatMap(filesIn);
  const found = [...new Bun.Glob("**/*.{test,story}.ts").scanSync(path)].map((file) => join(path, file));
  return found.filter((file) => !FOREIGN.test(file));
}

function hasSoakForm(file: string): boolean {
  return /IS_SOAK|inSoak|soakSize|propertySeeds|seedCount/.test(readFileSync(file, "utf8"));
}

function hasFurtherSeeds(file: string): boolean {
  return /\bseedCount\(/.test(readFileSync(file, "utf8"));
}
