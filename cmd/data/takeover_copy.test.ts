import { expect, test } from "bun:test";
import { restoredOrder } from "./restored_files.ts";
import { consequencesOf } from "./takeover_copy.ts";

test.each([[[], "bob"], [["vps"], "vps and bob"]])(
  "a takeover names a node that was shut down, beside %j",
  (failed, away) => {
    const survey = {
      nodes: [{ node: "ann", role: "follower" as const }],
      silent: failed.map((node) => ({ node, reason: "", isFailed: true })),
      kept: { copies: ["ann", "bob", ...failed].map((node) => ({ node, isLive: node === "ann" })) },
      reach: { reached: 1, all: 1 + failed.length },
    };
    const text = consequencesOf("shop", survey, new Date());
    expect(text).toContain(`Writes that are only on ${away} will be lost`);
    expect(/does not run on (.*?):/.exec(text)?.[1]).toBe(failed[0]);
  },
);

test.each(
  [
    [60, "vps", "later", false],
    [60, "ann", "later", true],
    [3, "ann", "unknown", true],
    [-3, "ann", "earlier", false],
    [-3, "vps", "earlier", true],
  ] as const,
)("restored files that are %d s ahead, with a takeover by %s, count as %s", (seconds, node, order, namesBackup) => {
  const receivedAt = new Date("2026-01-01T12:00:00Z");
  const at = new Date(receivedAt.getTime() + 1000 * seconds);
  expect(restoredOrder(at, receivedAt)).toBe(order);
  const survey = {
    nodes: [{ node, role: node === "vps" ? "files" as const : "follower" as const, hasBackup: true }],
    silent: [],
    kept: {},
    reach: { reached: 2, all: 2 },
    restored: { node: "vps", at, follower: "ann", receivedAt, order },
  };
  const text = consequencesOf("shop", survey, undefined);
  expect(text).toMatch(/^vps has the backup's files of .*, and ann last received changes at /);
  expect(text.includes("Its backup may have later writes")).toBe(namesBackup);
});
