import { expect, test } from "bun:test";
import { MINUTE } from "../../../base/mod.ts";
import { eachOnSteadyClock } from "../../../base/testing/mod.ts";
import { StandingSurvey } from "./standing_survey.ts";
import type { Survey } from "./survey.ts";

const steady = eachOnSteadyClock();

function surveyOf(collectedAtMs: number | undefined, uncovered: string[] = []): Survey {
  return { collectedAtMs, omissions: [], facts: { uncovered } } as unknown as Survey;
}

test("a survey stands for a minute, unless an input changes", () => {
  const standing = new StandingSurvey();
  const survey = surveyOf(Infinity);
  standing.keep([1, "stamp"], survey);
  expect([standing.of([1, "stamp"]), standing.of([2, "stamp"])]).toEqual([survey, undefined]);
  steady.nowMs += MINUTE;
  expect(standing.of([1, "stamp"])).toBeUndefined();
});

test("a survey that waits for something does not stand", () => {
  const standing = new StandingSurvey();
  for (const survey of [surveyOf(undefined), surveyOf(1, ["the keys of the store"])]) {
    standing.keep([], survey);
    expect(standing.of([])).toBeUndefined();
  }
});
