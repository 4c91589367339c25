import { expect, test } from "bun:test";
import { initHome } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { knownRevision, noteRevision, revisionAbove, successorRevision } from "./known_revision.ts";

const NOW_MS = Date.UTC(2030, 0);

test("a second store of one old copy begins above the first one and all its writes", () => {
  const first = revisionAbove(4, NOW_MS);
  expect(revisionAbove(4, NOW_MS + 1_000)).toBeGreaterThan(first + 100_000);
});

test.each([0, NOW_MS - 1, Date.UTC(9999, 0)])("a clock that shows %d gives a greater safe integer", (nowMs) => {
  const known = revisionAbove(4, NOW_MS);
  expect(revisionAbove(known, nowMs)).toBeGreaterThan(known + 2 ** 39);
  expect(Number.isSafeInteger(revisionAbove(known, nowMs))).toBe(true);
});

test("a machine remembers a revision that is ahead of its clock", async () => {
  await using _ = new TestHome();
  initHome();
  expect(knownRevision("consensus")).toBeUndefined();
  const ahead = revisionAbove(0, Date.UTC(2150, 0));
  for (const revision of [0, ahead, 7]) noteRevision("consensus", revision);
  expect(successorRevision("consensus", 4)).toBeGreaterThan(ahead);
});

test("a clock that was never set is not used: the store before may have given greater numbers than it shows", () => {
  expect(revisionAbove(4, 60_000)).toBeGreaterThan(2 ** 40);
});
