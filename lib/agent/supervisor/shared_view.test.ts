import { expect, test } from "bun:test";
import { packageToShare } from "./shared_view.ts";

const OLD = { number: 1, package: "old", role: "active" } as const;
const NEW = { number: 2, package: "new", role: "candidate" } as const;

test.each([
  ["stays during before_release", [OLD, NEW], "old", undefined, "old"],
  ["begins with the running release", [OLD, NEW], undefined, undefined, "old"],
  ["moves on when the new release starts", [OLD, NEW], "old", 2, "new"],
  ["stays when the old release restarts", [OLD, NEW], "new", 1, "new"],
  ["moves back when the new release is given up", [OLD], "new", undefined, "old"],
])("the shared view %s", (_what, releases, shown, starting, expected) => {
  expect(packageToShare(releases, shown, starting)).toBe(expected);
});
