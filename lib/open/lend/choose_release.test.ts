import { expect, test } from "bun:test";
import { HOUR } from "../../base/mod.ts";
import { START_MS, TestAuthor } from "../../registry/core/testing/test_author.ts";
import { chooseRelease, sightingsOf, standingReleases, UPDATE_AGE_MS } from "./choose_release.ts";

const OPEN = { open: { anyHost: false } };
const LENT_AT_MS = START_MS + 1000 * HOUR;
const first = TestAuthor.named("alice").release("exchange", OPEN);
const releasesOf = ({ history }: TestAuthor) => standingReleases(history).get("exchange")!;
const chosen = sightingsOf(releasesOf(first), {}, { nowMs: LENT_AT_MS, wasChosen: true });

function choiceAt(author: TestAuthor, seenAtMs: number, nowMs: number, minAgeMs = 0) {
  const seen = sightingsOf(releasesOf(author), chosen, { nowMs: seenAtMs, wasChosen: false });
  const { release, waiting } = chooseRelease(releasesOf(author), seen, { nowMs, minAgeMs });
  return { runs: release?.release, waits: waiting?.release };
}

test("a release that exists when the owner begins to lend runs at once, unless min_age is set", () => {
  expect(choiceAt(first, LENT_AT_MS, LENT_AT_MS)).toEqual({ runs: 1, waits: undefined });
  expect(choiceAt(first, LENT_AT_MS, LENT_AT_MS, HOUR)).toEqual({ runs: undefined, waits: 1 });
  expect(choiceAt(first, LENT_AT_MS, LENT_AT_MS + HOUR, HOUR)).toEqual({ runs: 1, waits: undefined });
});

test("a backdated update waits from when it was first seen", () => {
  const second = first.release("exchange", OPEN);
  expect(choiceAt(second, LENT_AT_MS, LENT_AT_MS + UPDATE_AGE_MS - 1)).toEqual({ runs: 1, waits: 2 });
  expect(choiceAt(second, LENT_AT_MS, LENT_AT_MS + UPDATE_AGE_MS)).toEqual({ runs: 2, waits: undefined });
});

test("an update that is seen before the clock is set still waits", () => {
  expect(choiceAt(first.release("exchange", OPEN, LENT_AT_MS), 0, LENT_AT_MS + HOUR)).toEqual({ runs: 1, waits: 2 });
});

test("another package under the number of a cancelled release does not inherit its age", () => {
  const other = TestAuthor.named("alice").release("exchange", { ...OPEN, package: "f".repeat(64) });
  expect(choiceAt(other, LENT_AT_MS, LENT_AT_MS)).toEqual({ runs: undefined, waits: 1 });
});

test("withdrawn releases and those that are not open are never chosen", () => {
  const author = first.withdraw("exchange", 1).release("exchange").release("private");
  expect([...standingReleases(author.history)]).toEqual([["exchange", []]]);
});
