import { expect, test } from "bun:test";
import { timelineLines } from "./history.ts";

test("a user's name and a commit's subject stay text on one line", () => {
  const commit = { hash: "0123456789", subject: "\x1b[2J<b>\u202e", isDirty: true };
  const entry = {
    at: new Date(0),
    kind: "deploy",
    node: "ann",
    text: "deployed",
    user: "mia\nroot",
    commit,
    seenBy: ["ann"],
  };
  expect(timelineLines([entry])[1]).toEndWith(
    "deployed by mia\\u000aroot, commit 0123456 with uncommitted changes: \\u001b[2J<b>\\u202e",
  );
});
