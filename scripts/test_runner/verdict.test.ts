import { expect, test } from "bun:test";
import { attempt, job } from "./job_fixture.ts";
import { jobsToRepeat, verdictOf } from "./verdict.ts";

const stories = [..."abc"].map((name) => job(name, { isRepeatable: true }));
const flaky = (names: string) => [...names].flatMap((name) => [attempt(name, "slow"), attempt(name)]);

test("a failed story is repeated once", () => {
  expect(jobsToRepeat(stories, [attempt("a", "x"), attempt("b")])).toEqual([stories[0]!]);
  const attempts = [attempt("a", "x"), attempt("b"), attempt("c"), attempt("a", "x")];
  expect(verdictOf(stories, attempts)).toMatchObject({ isPassed: false, remaining: 0 });
});

test("a job that is not repeatable fails the run at once", () => {
  expect(verdictOf([job("a")], [attempt("a", "lost")]))
    .toEqual({ isPassed: false, remaining: 0, text: "FAILED a lost: differs\n0 skipped\n1 passed, 1 failed" });
});

test("a run repeats at most eight stories", () => {
  const many = [..."abcdefghij"].map((name) => job(name, { isRepeatable: true }));
  expect(jobsToRepeat(many, many.map(({ name }) => attempt(name, "x")))).toHaveLength(8);
});

test("two flaky stories pass, and are listed with their first output", () => {
  const { isPassed, text } = verdictOf(stories, [...flaky("ab"), attempt("c")]);
  expect(isPassed).toBe(true);
  expect(text).toContain("The first output of a:\noutput of slow");
  expect(text).toEndWith("FLAKY a slow: differs\nFLAKY b slow: differs\n0 skipped\n3 passed, 0 failed");
});

test("a failed test that the second attempt skips has failed", () => {
  expect(verdictOf([stories[0]!], [attempt("a", "x"), { ...attempt("a"), skipped: 1 }]).isPassed).toBe(false);
});

test("three flaky stories fail the run", () => {
  const { isPassed, text } = verdictOf(stories, flaky("abc"));
  expect(isPassed).toBe(false);
  expect(text).toEndWith("3 passed, 3 failed");
});

test("a run with remaining jobs names them, and has not passed", () => {
  expect(verdictOf(stories, [attempt("a"), attempt("c")]))
    .toEqual({ isPassed: false, remaining: 1, text: "REMAINING b\n0 skipped\n2 passed, 0 failed, 1 remaining" });
});

test("a run in which no test passed has failed", () => {
  expect(verdictOf([job("a")], [{ ...attempt("a"), passed: 0, skipped: 1 }]).isPassed).toBe(false);
});
