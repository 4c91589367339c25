import { expect, test } from "bun:test";
import { NEWEST_RELEASE } from "../../test/release/previous/released_binary.ts";
import { attempt } from "./job_fixture.ts";
import { releaseNamed, withoutDifferences } from "./released_tests.ts";

test("a difference excuses only its own test in its own file", () => {
  const differences = [{ file: "a", titles: ["x"], reason: "a corrected result" }];
  expect(withoutDifferences(attempt("a", "x", "y"), differences)).toMatchObject({
    skipped: 1,
    failures: [{ title: "y" }],
  });
  expect(withoutDifferences(attempt("b", "x"), differences)).toEqual(attempt("b", "x"));
});

test("the newest release is the default, and an unknown one is refused", () => {
  expect(releaseNamed(undefined).commit).toBe(NEWEST_RELEASE);
  expect(() => releaseNamed("main")).toThrow("RELEASE has to be");
});
