import { expect, test } from "bun:test";
import { assertCurrent, warningsOf } from "./assert_current_history.ts";
import { chooseHistory, type HistoryChoice, type SourceResponse } from "./choose_history.ts";
import { START_MS, TestAuthor, testKey } from "./testing/test_author.ts";

const DAY_MS = 86_400_000;
const one = TestAuthor.named("alice").release("exchange");
const two = one.release("exchange");
const fork = one.alive().alive();
const ruling = one.keys([testKey("bob")]);
const damaged = Buffer.from(two.text.replace("0.1.0", "0.1.1"));

type Answer = TestAuthor | SourceResponse["answer"];

/** A name that begins with "node" is a peer's. */
function choose(stored: TestAuthor | undefined, answers: Record<string, Answer>): HistoryChoice {
  const responses = Object.entries(answers).map(([name, answer]): SourceResponse => ({
    source: { name, kind: name.startsWith("node") ? "peer" : "mirror" },
    answer: answer instanceof TestAuthor ? answer.bytes : answer,
  }));
  return chooseHistory(one.authority, stored?.history, responses);
}

function current(choice: HistoryChoice, nowMs = START_MS, maxAgeMs = Infinity): string {
  return new TextDecoder().decode(assertCurrent(one.authority, choice, { nowMs, maxAgeMs, author: "alice" }).bytes);
}

test("the longest history counts, and every source that falls short is named", () => {
  const choice = choose(undefined, {
    old: one,
    bad: damaged,
    down: new Error("connection refused"),
    empty: undefined,
    "node pi": two,
    "node vps": one,
    "node new": undefined,
  });
  expect(current(choice)).toBe(two.text);
  expect(warningsOf(choice)).toEqual([
    "old lags: it has 2 of 3 lines",
    "bad is damaged: line 3: wrong hash: it does not follow the line before",
    "down did not answer: connection refused",
    "empty has nothing of this author",
    "node vps lags: it has 2 of 3 lines",
  ]);
});

test("a mirror that rolls back is refused, but a peer may lag", () => {
  expect(() => current(choose(two, { m: one }))).toThrow(/alice: m lags: it has 2 of 3 lines .* a rollback/);
  expect(current(choose(two, { "node pi": one }))).toBe(two.text);
  expect(current(choose(two, { m: one, n: two }))).toBe(two.text);
});

test("a fork of the stored history is refused, however long", () => {
  expect(choose(two, { m: fork }).history).toBe(two.history);
  expect(() => current(choose(two, { m: fork }))).toThrow("m has a fork: another line 3");
  expect(current(choose(two, { m: fork, n: two }))).toBe(two.text);
});

test("of two new branches neither is taken, and both sources are named", () => {
  for (const stored of [undefined, one]) {
    const choice = choose(stored, { a: one, m: fork, n: two });
    expect(choice.history).toBe(stored?.history);
    expect(() => current(choice)).toThrow(/m has a fork.*; n has a fork.*key revoke/);
  }
});

test("the authority's branch ends a fork, in whatever order the sources answer", () => {
  for (const [a, b, c] of [[ruling, fork, two], [fork, ruling, two], [two, fork, ruling]]) {
    for (const stored of [undefined, one, fork]) expect(current(choose(stored, { a, b, c }))).toBe(ruling.text);
  }
  expect(() => current(choose(ruling, { m: fork }))).toThrow("m has lines that the authority has struck out");
});

test("damage fails the attempt only when no source is good", () => {
  expect(() => current(choose(one, { m: damaged }))).toThrow(expect.objectContaining({ code: "DATA_LOSS" }));
  expect(current(choose(one, { m: damaged, n: two }))).toBe(two.text);
});

test("the stored history serves when nobody answers", () => {
  expect(current(choose(two, { m: new Error("gone") }))).toBe(two.text);
  expect(() => current(choose(undefined, { m: new Error("gone") }))).toThrow("m did not answer: gone");
  expect(() => current(choose(undefined, {}))).toThrow(expect.objectContaining({ code: "UNAVAILABLE" }));
});

test("max_age refuses a frozen history until a newer line comes", () => {
  const nowMs = START_MS + 31 * DAY_MS;
  expect(() => current(choose(two, { m: two }), nowMs, 30 * DAY_MS)).toThrow(/frozen.*max_age.*Asked: m/);
  const alive = two.alive(nowMs - DAY_MS);
  expect(current(choose(two, { m: two, n: alive }), nowMs, 30 * DAY_MS)).toBe(alive.text);
});

test("a line from the future does not keep a history fresh", () => {
  const early = two.alive(START_MS + 1000 * DAY_MS);
  expect(() => current(choose(two, { m: early }), START_MS + 40 * DAY_MS, 30 * DAY_MS)).toThrow("in the future");
  expect(current(choose(two, { m: early }))).toBe(early.text);
});
