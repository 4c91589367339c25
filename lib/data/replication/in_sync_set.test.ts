import { expect, test } from "bun:test";
import { dataPolicy, type PolicyKeys } from "../../package/data_policy/mod.ts";
import { SLOW_MS } from "./copy_link.ts";
import { nextInSync } from "./in_sync_set.ts";
import { firstRecord } from "./owner_record.ts";

const STATE = { id: "a", dataId: "data", history: 1, epoch: 1, fence: 1, role: "owner", isForced: false } as const;
const RECORD = {
  ...firstRecord("store", STATE, "ann"),
  inSync: [{ id: "a", node: "ann" }, { id: "b", node: "bob" }],
  waiver: null,
};
const SLOW = { id: "b", node: "bob", lagMs: SLOW_MS, hasCaughtUp: false, answeredAtMs: 0 };
const STAY_UP: PolicyKeys = { copies: 2, stayUp: true };

test.each([
  ["stays while it receives a long batch", STAY_UP, { isSilent: false, error: undefined }, 2],
  ["leaves if it is silent", STAY_UP, { isSilent: true, error: undefined }, 1],
  ["leaves if it fails", STAY_UP, { isSilent: false, error: "its disk is full" }, 1],
  ["leaves with min_copies = 1", { ...STAY_UP, minCopies: 1 }, { isSilent: false, error: undefined }, 1],
])("with stay_up, a slow last follower %s", (_, settings, link, count) => {
  expect(nextInSync(RECORD, [{ ...SLOW, ...link }], ["ann", "bob"], dataPolicy(settings))).toHaveLength(count);
});
