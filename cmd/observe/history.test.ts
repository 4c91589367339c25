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

test("the zone stands once, and an empty line marks a quiet period", () => {
  const moved = { kind: "move", node: "ann", service: "web", text: "moved", seenBy: ["vps"] };
  const [titles, ...lines] = timelineLines(
    [0, 1, 30].map((minute) => ({ ...moved, at: new Date(2026, 0, 5, 3, minute) })),
  );
  expect(titles).toMatch(/^TIME \([+-]\d\d:\d\d\) +EVENT/);
  expect(lines).toEqual([
    "2026-01-05 03:00:00  move   ann   web      moved",
    "2026-01-05 03:01:00  move   ann   web      moved",
    "",
    "2026-01-05 03:30:00  move   ann   web      moved",
  ]);
});
