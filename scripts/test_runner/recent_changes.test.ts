import { expect, test } from "bun:test";
import { recentChanges } from "./recent_changes.ts";

test("a changed source brings the test of its earlier repair, also after both were renamed", () => {
  const log = [
    "900000\n\nM\tlib/lease.ts",
    "899000\n\nM\tREADME.md",
    "4000\n\nR100\ttest/old.test.ts\ttest/expiry.story.ts",
    "3000\n\nR098\tlib/old.ts\tlib/lease.ts",
    "2000\n\nM\tlib/old.ts\nA\ttest/old.test.ts",
    "1000\n\nM\tREADME.md\nA\ttest/other.story.ts",
  ].map((commit) => `\0${commit}\n`).join("");
  expect(recentChanges(log)).toEqual([["test/expiry.story.ts", "lib/lease.ts"], ["README.md"]]);
});
