import { expect, test } from "bun:test";
import { BUDGET_MS, folderOf, selectForCi, type Selection, TURNS } from "./ci_selection.ts";
import { job } from "./job_fixture.ts";
import { estimateMs } from "./job_queue.ts";
import { type Job, jobsOf } from "./jobs.ts";

const storiesIn = (folder: string, length: number): Job[] =>
  Array.from({ length }, (_, index) => job(`${folder}/${index}.story.ts`));
const CORE = job("test/upgrade/under_load.story.ts");
const HTTPS = storiesIn("test/https", 3);
const GATEWAY = storiesIn("test/gateway", 80);
const SHM = storiesIn("test/shm", 3);
const STORIES = [CORE, ...HTTPS, ...GATEWAY, ...SHM];

const select = (changes: string[][]): Selection => selectForCi(STORIES, changes, 0);
const chosenOf = ({ core, turn, folders, changed }: Selection): Job[] => [...core, ...turn, ...folders, ...changed];

test("every run has a story of each folder within the budget, and consecutive commits run all of the project's stories", () => {
  const stories = jobsOf("ci", []);
  const runs = Array.from({ length: TURNS }, (_, index) => chosenOf(selectForCi(stories, [], 1234 + index)));
  for (const run of runs) {
    expect(new Set(run.map(folderOf))).toEqual(new Set(stories.map(folderOf)));
    expect(estimateMs(run, 2)).toBeLessThanOrEqual(BUDGET_MS);
  }
  expect(new Set(runs.flat()).size).toBe(stories.length);
});

test("a changed source selects its stories, a fixture those of its folder, and a story itself", () => {
  expect(chosenOf(select([]))).not.toContain(SHM[1]!);
  expect(chosenOf(select([["lib/shm/ring/ring.ts"]]))).toEqual(expect.arrayContaining(SHM));
  expect(select([["test/gateway/fixtures/site.ts"]]).changed).toEqual(GATEWAY.slice(1, 5));
  expect(select([[SHM[1]!.name, "LICENSE"]]).changed).toEqual([SHM[1]!]);
});

test("when changes exceed the budget, the newest and closest stories stay", () => {
  const selection = select([["lib/gateway/acme/order.ts"], ["lib/shm/ring/ring.ts"]]);
  const chosen = chosenOf(selection);
  expect(selection.core).toEqual([CORE]);
  expect(chosen).toEqual(expect.arrayContaining(HTTPS));
  expect(chosen).not.toContain(SHM[1]!);
  expect(estimateMs(chosen, 2)).toBeLessThanOrEqual(BUDGET_MS);
  expect([...chosen, ...selection.leftOut]).toHaveLength(STORIES.length);
});
