import { expect, test } from "bun:test";
import { isStageRemoval } from "./stage_removal.ts";

test.each([
  ["rm --stage pr-17", true],
  ["rm --app shop --stage=pr-17 --yes", true],
  ["rm --stage pr-17 --delete-data --app=shop", true],
  ["rm orders --stage pr-17", false],
  ["rm --stage pr-17 --app shop orders", false],
  ["rm --app --yes orders --stage pr-17", false],
  ["rm --app shop", false],
  ["rm app:shop --stage pr-17", true],
  ["rm app:shop", false],
])("whether %s removes a stage: %p", (command, expected) => {
  expect(isStageRemoval(command.split(" "))).toBe(expected);
});
