import { expect, test } from "bun:test";
import { consequencesOf } from "./takeover.ts";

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
