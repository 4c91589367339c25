import { expect, test } from "bun:test";
import { BUDGET_MS, selectForCi, type Selection } from "./ci_selection.ts";
import { job } from "./job_fixture.ts";
import { estimateMs } from "./job_queue.ts";
import type { Job } from "./jobs.ts";

const storiesIn = (folder: string, length: number): Job[] =>
  Array.from({ length }, (_, index) => job(`${folder}/${index}.story.ts`));
const CORE = job("test/upgrade/under_load.story.ts");
const HTTPS = storiesIn("test/https", 3);
const GATEWAY = storiesIn("test/gateway", 40);
const SHM = storiesIn("test/shm", 3);
const STORIES = [CORE, ...HTTPS, ...GATEWAY, ...SHM];

const select = (changes: string[][], commit = "1"): Selection => selectForCi(STORIES, changes, commit);

test("a commit always selects the same stories, and every story gets its turn", () => {
  expect(select([])).toEqual(select([]));
  expect(new Set([..."abcdefghijklmnop"].flatMap((commit) => select([], commit).share)).size).toBe(STORIES.length - 1);
});

test("a changed source selects its stories, a fixture those of its folder, and a story itself", () => {
  expect(new Set(select([["lib/shm/ring/ring.ts"]]).changed)).toEqual(new Set(SHM));
  expect(new Set(select([["test/https/fixtures/pebble.ts"]]).changed)).toEqual(new Set(HTTPS));
  expect(select([[SHM[1]!.name, "LICENSE"]]).changed).toEqual([SHM[1]!]);
});

test("when changes exceed the budget, the newest and closest stories stay, beside the core and a share", () => {
  const { core, changed, share, leftOut } = select([["lib/gateway/acme/order.ts"], ["lib/shm/ring/ring.ts"]]);
  expect(core).toEqual([CORE]);
  expect(new Set(changed.slice(0, 3))).toEqual(new Set(HTTPS));
  expect(changed).not.toContain(SHM[0]!);
  expect(share).not.toBeEmpty();
  expect(estimateMs([...core, ...changed, ...share], 2)).toBeLessThanOrEqual(BUDGET_MS);
  expect([...core, ...changed, ...share, ...leftOut]).toHaveLength(STORIES.length);
});
