import { expect, test } from "bun:test";
import { existsSync, readdirSync } from "node:fs";
import { MINUTE } from "../../lib/base/mod.ts";
import { BUDGET_MS, selectForCi } from "../../scripts/test_runner/ci_selection.ts";
import { isWithin, testsIn } from "../../scripts/test_runner/find_tests.ts";
import { estimateMs } from "../../scripts/test_runner/job_queue.ts";
import { jobsOf } from "../../scripts/test_runner/jobs.ts";
import { CORE } from "./core.ts";
import { ON_DEBIAN_13 } from "./debian_13.ts";
import { NEVER_REPEATED } from "./never_repeated.ts";
import { STORIES_BY_SOURCE } from "./stories_by_source.ts";

test("every path in the tables exists", () => {
  const files = testsIn(".");
  const paths = [...CORE, ...NEVER_REPEATED, ...ON_DEBIAN_13, ...Object.values(STORIES_BY_SOURCE).flat()];
  expect(paths.filter((path) => !files.some((file) => isWithin(file, [path])))).toEqual([]);
  expect(Object.keys(STORIES_BY_SOURCE).filter((path) => !existsSync(path))).toEqual([]);
});

test.each(["lib", "cmd"])("every folder of %s names its stories", (parent) => {
  const names = readdirSync(parent).filter((name) => !name.includes(".") && name !== "testing");
  expect(names.filter((name) => !(`${parent}/${name}` in STORIES_BY_SOURCE))).toEqual([]);
});

test("by the recorded costs, make test fits four minutes, and the core leaves a third of CI's budget", () => {
  expect(estimateMs(jobsOf("short", []), 2)).toBeLessThan(4 * MINUTE);
  expect(estimateMs(selectForCi(jobsOf("ci", []), [], 0).core, 2)).toBeLessThan(BUDGET_MS * 2 / 3);
});

test("data faults, access checks and simulations get no second attempt", () => {
  const paths = ["test/data/faults", "test/agent/sandbox", "lib/raft", "test/dev/saves.story.ts"];
  expect(jobsOf("long", paths).filter((job) => job.isRepeatable).map((job) => job.name)).toEqual(paths.slice(-1));
});
