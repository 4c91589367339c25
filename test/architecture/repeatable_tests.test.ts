/**
 * `make test` has to give the same result in each run, also on a busy machine. These rules read the tests as text, so they
 * find only the usual forms of a mistake.
 */
import { expect, test } from "bun:test";
import { relative } from "node:path";
import { isStory, testsIn } from "../../scripts/test_runner/find_tests.ts";
import { read, ROOT } from "./import_graph.ts";

const TESTS = testsIn(".")
  .filter((path) => !isStory(path) && path !== relative(ROOT, import.meta.path))
  .map((path) => ({ path, code: read(path) }));

const CLOCK = String.raw`(?:Date\.now|performance\.now|Bun\.nanoseconds|process\.hrtime\.bigint)\(\)`;
const CLOCK_SEED = new RegExp(String.raw`${CLOCK} %|(?:seeds?(?: =|:|\()|Random\()[^;\n]*${CLOCK}`, "gi");
const ELAPSED_VARIABLE = new RegExp(String.raw`(\w+)(?: =|:) [^;\n]*${CLOCK} - [a-z]`, "g");

function freshSeeds(code: string): string[] {
  return [...code.match(CLOCK_SEED) ?? [], ...code.match(/Math\.random\b(?! =)/g) ?? []];
}

function boundsOnRealTime(code: string): string[] {
  if (/useFakeTimers|eachOnSteadyClock/.test(code)) return [];
  const variables = [...code.matchAll(ELAPSED_VARIABLE)].map(([, name]) => `\\b${name}\\b`);
  const elapsed = new RegExp([`${CLOCK} - `, ...variables].join("|"));
  const bounds = code.match(/(?<!if \(IS_SOAK\) )expect\([^;]*?\.toBe(?:LessThan|Within)/g) ?? [];
  return bounds.filter((bound) => elapsed.test(bound));
}

/** The time limits of a file, and of its outermost tests and hooks. */
function ownTimeLimits(code: string): string[] {
  return code.match(/setDefaultTimeout\((?!SOAK_LIMIT_MS).*|^\}, (?!SOAK_LIMIT_MS)[\dA-Z].*\);$/gm) ?? [];
}

function findings(rule: (code: string) => string[]): string[] {
  return TESTS.flatMap(({ path, code }) => rule(code).map((text) => `${path}: ${text}`));
}

test("the rules below see the tests, and find what they forbid", () => {
  expect(TESTS.map(({ path }) => path)).toContain("lib/base/sim/for_each_seed.test.ts");
  expect(freshSeeds("const SEED = Date.now(); new Random(performance.now()); pick(Math.random);")).toHaveLength(3);
  expect(boundsOnRealTime("expect(Date.now() - startMs).toBeWithin(1, 9);")).toHaveLength(1);
  expect(boundsOnRealTime("const ms = performance.now() - startMs; expect(ms).toBeLessThan(9);")).toHaveLength(1);
  expect(ownTimeLimits("setDefaultTimeout(MINUTE);\n}, 5_000);\n}, SOAK_LIMIT_MS);")).toHaveLength(2);
});

test("a test takes its seeds from forEachSeed, chooseSeeds or RUN_SEED, not from the clock or Math.random", () => {
  expect(findings(freshSeeds)).toEqual([]);
});

test("a test asserts an upper bound on real time only after `if (IS_SOAK)`", () => {
  expect(findings(boundsOnRealTime)).toEqual([]);
});

test("no test or story hides the others of its file with `only`", () => {
  expect(testsIn(".").filter((path) => /^\s*(test|describe)[.\w]*\.only\b/m.test(read(path)))).toEqual([]);
});

test("a test has the runner's time limit, or SOAK_LIMIT_MS", () => {
  expect(findings(ownTimeLimits)).toEqual([]);
});
