import { expect, test } from "bun:test";
import { tolerating } from "../../base/mod.ts";
import { forEachFixedSeed, mutateJson, soakSize } from "../../base/testing/mod.ts";
import { type OwnerRecord, takenOver, whyNoOwner } from "../../data/replication/owner_record.ts";
import { parseRecord } from "./raft_records.ts";

const RECORD: OwnerRecord = {
  ...{ store: "store", dataId: "data", history: 1, epoch: 2, owner: "a", isComplete: true, hasUnprotected: true },
  inSync: [{ id: "a", node: "ann" }, { id: "b", node: "bob" }],
  waiver: null,
  phase: "owned",
};
const FOLLOWER = {
  id: "b",
  dataId: "data",
  history: 1,
  epoch: 2,
  fence: 1,
  role: "follower",
  isForced: false,
} as const;

test("an odd owner record in the store lets no copy take over that lacks the owner's files", async () => {
  expect(parseRecord("key", JSON.stringify(RECORD))).toEqual(RECORD);
  await forEachFixedSeed(soakSize(300, 20_000), (random) => {
    const record = tolerating(["DATA_LOSS"], () => parseRecord("key", mutateJson(RECORD, random)));
    if (record === undefined || record.hasUnprotected === false) return;
    expect(whyNoOwner({ store: "store", record, revision: 1 }, FOLLOWER, false)).toBeString();
    // The fleet's records carry the epoch without a sign.
    expect(takenOver(record, "a").epoch).toBeGreaterThan(0);
  });
});
