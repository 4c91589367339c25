import { expect, test } from "bun:test";
import { GIB, MIB, SECOND } from "../../base/mod.ts";
import { CommitLoad } from "./commit_load.ts";

test.each([
  ["many callers", true, 64, 10 * MIB, 20],
  ["many callers on a slow disk", true, 64, 10 * MIB, 3 * SECOND],
  ["one caller", false, 1, 0, 1],
  ["a few commits now and then", false, 5, 0, SECOND],
  ["many callers of a large database", false, 64, GIB, 20],
])("whether syncs are put off for %s: %p", (_, expected, commits, databaseBytes, roundMs) => {
  const load = new CommitLoad(0);
  const verdicts = Array.from(
    { length: 200 },
    (_, round) => load.isWorthDeferring({ commits, databaseBytes }, round * roundMs),
  );
  expect([verdicts[0], verdicts.at(-1)]).toEqual([false, expected]);
});
