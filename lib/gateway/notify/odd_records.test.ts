import { expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { eachInFolder, forEachFixedSeed, mutateJson, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { type Destination, type Exchange, NotifyCore, ROUND_MS, type SharedState } from "./core/mod.ts";
import { DELIVERED, problem } from "./core/testing/simulated_cluster.ts";
import { bodyOf, linesOf } from "./message_body.ts";
import { NotifyNode } from "./mod.ts";

const SELF = { id: "ann", name: "ann", managed: 2 };
const GOOD: Destination = { id: "good", kind: "messages", url: "https://good.test/", clock: 0, error: null, told: [] };
const TOLD = {
  key: "disk",
  title: "full",
  nodes: ["bob"],
  state: "bad",
  causes: ["bob"],
  repeats: 0,
  clock: 1,
} as const;
const OTHER: Destination = { ...GOOD, id: "other", url: "https://other.test/", error: "HTTP 500", told: [TOLD] };
const EXCHANGE: Exchange = { state: { destinations: [OTHER], removed: ["x"] }, claim: { id: "b", name: "b", rank: 9 } };

let folder: string;
eachInFolder((made) => folder = made);

/** A node that does not run its rounds, and so sends no request. */
function nodeAt(path: string): NotifyNode {
  const ended = AbortSignal.abort();
  const log = expect.unreachable;
  const environment = { self: () => SELF, steadyMs: () => 0, wallMs: () => 0 };
  return new NotifyNode({ ...environment, path, ended, log, peers: () => [], isOut: () => false });
}

/** Returns the bodies that a sender with this state posts about one problem in ten minutes, by destination. */
function postsWith(state: SharedState): Map<string, string[]> {
  let nowMs = 0;
  const core = new NotifyCore(state, { self: () => SELF, steadyMs: () => nowMs, wallMs: () => nowMs });
  const bodies = new Map<string, string[]>();
  for (core.elect(true); nowMs < 60 * ROUND_MS; nowMs += ROUND_MS) {
    for (const post of core.observe([problem("crash")])) {
      const { destination: { id }, message } = post;
      bodies.set(id, [...bodies.get(id) ?? [], bodyOf(linesOf(message!))]);
      core.onPosted(post, DELIVERED);
    }
  }
  return bodies;
}

test("a node reports a problem once to a good URL that came beside an odd one, also after a restart", async () => {
  await forEachFixedSeed(seedCount(8, 100, 3000), async (random) => {
    const path = join(mkdtempSync(join(folder, "node-")), "notify");
    const node = nodeAt(path);
    await node.answer(mutateJson(EXCHANGE, random)).catch((error) => expect(error.code).toBe("INVALID_ARGUMENT"));
    const destinations = [orElse(() => JSON.parse(mutateJson(OTHER, random)), null), GOOD];
    const json = JSON.stringify({ state: { destinations, removed: [] }, claim: null });
    const { state } = JSON.parse(await node.answer(json)) as Exchange;
    for (const { targets, sender } of [await node.notifyStatus(), await nodeAt(path).notifyStatus()]) {
      expect(targets).toContainEqual({ id: "good", kind: "messages", domain: "good.test", error: null });
      for (const { id, error } of targets) {
        for (const text of [id, error ?? "", sender ?? ""]) expect(text).toBeString();
      }
    }
    const posts = postsWith(state);
    expect(posts.get("good")).toEqual([expect.stringContaining("Problem: crash")]);
    for (const bodies of posts.values()) expect(bodies.length).toBeLessThanOrEqual(2);
  });
}, SOAK_LIMIT_MS);
