import { expect, test } from "bun:test";
import { type CopyState, firstRecord, type OwnerRecord, withFailover } from "./owner_record.ts";
import { lostWritesOf } from "./progress.ts";

const FOLLOWER: CopyState = { id: "c", dataId: "d", history: 1, epoch: 1, fence: 1, role: "follower", isForced: false };
const OWNER: CopyState = { ...FOLLOWER, id: "a", role: "owner", progress: { b: { epoch: 1, counter: 10 } } };

/** Returns the record after the copy "b" has taken over from `counter` of the first epoch. */
function afterFailover(counter: number, isConfirmed: boolean): OwnerRecord {
  return withFailover(
    firstRecord("store", { ...FOLLOWER, id: "b", epoch: 2 }, "bob"),
    { epoch: 1, counter },
    isConfirmed,
  );
}

test.each(
  [[9, true, "proven"], [9, false, "proven"], [10, true, "none"], [10, false, "possible"]] as const,
)("a former owner has seen counter 10 on a successor that begins at %d (confirmed: %j)", (from, isConfirmed, lost) => {
  expect(lostWritesOf(OWNER, undefined, afterFailover(from, isConfirmed))).toBe(lost);
});

test.each(
  [[1, 9, "none"], [1, 10, "possible"], [1, 11, "possible"], [2, 1, "none"]] as const,
)("a follower at epoch %d and counter %d meets an unconfirmed failover from counter 10", (epoch, counter, lost) => {
  expect(lostWritesOf(FOLLOWER, { epoch, counter, checksum: "0" }, afterFailover(10, false))).toBe(lost);
});

test("ordinary failovers do not evict an unconfirmed one", () => {
  let record = afterFailover(10, false);
  for (let epoch = 2; epoch < 10; epoch++) {
    record = withFailover({ ...record, epoch: epoch + 1 }, { epoch, counter: 1 }, true);
  }
  expect(record.failovers!.map(({ epoch }) => epoch)).toEqual([2, 9, 10]);
  expect(lostWritesOf(OWNER, undefined, record)).toBe("possible");
});
