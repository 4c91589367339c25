import { expect, test } from "bun:test";
import type { Entry } from "./log_entry.ts";
import { WRITES_IN_FLIGHT_MAX } from "./raft_limits.ts";
import { Log } from "./log.ts";
import { PendingDiskWrites } from "./pending_disk_writes.ts";

function add(log: Log, writes: PendingDiskWrites, term: number): void {
  const entry: Entry = { index: log.lastIndex + 1, term, kind: "command", data: new Uint8Array(1) };
  log.append(entry);
  writes.addEntriesFrom(entry.index);
}

function setUp(): { log: Log; writes: PendingDiskWrites } {
  return { log: new Log({ index: 0, term: 0 }), writes: new PendingDiskWrites(0) };
}

test("a write says nothing about entries that have replaced its own, even if they are the same again", () => {
  const { log, writes } = setUp();
  add(log, writes, 1);
  add(log, writes, 2);
  const first = writes.take(log, 0)!;
  // Another leader replaces entry 2, and the next one puts it back.
  log.truncate(2);
  writes.invalidateFrom(2);
  add(log, writes, 3);
  writes.take(log, 0);
  log.truncate(2);
  writes.invalidateFrom(2);
  add(log, writes, 2);
  const third = writes.take(log, 0)!;
  writes.onDurable(first.sequence);
  expect(writes.durableIndex).toBe(1);
  writes.onDurable(third.sequence);
  expect(writes.durableIndex).toBe(2);
});

test("what comes while many writes are on their way is gathered into the next one", () => {
  const { log, writes } = setUp();
  for (let count = 0; count < WRITES_IN_FLIGHT_MAX; count++) {
    add(log, writes, 1);
    expect(writes.take(log, 0)).toBeDefined();
  }
  add(log, writes, 1);
  add(log, writes, 1);
  expect(writes.take(log, 0)).toBeUndefined();
  writes.onDurable(1);
  expect(writes.take(log, 0)!.entries).toHaveLength(2);
});

test("a vote is in the next write, whatever else is", () => {
  const { log, writes } = setUp();
  writes.addBallot({ term: 4, votedFor: "a" });
  expect(writes.isDurable(writes.ballotSequence)).toBe(false);
  const write = writes.take(log, 7)!;
  expect(write).toMatchObject({ sequence: 1, ballot: { term: 4, votedFor: "a" }, entries: [] });
  expect(writes.waitingSinceMs).toBe(7);
  writes.onDurable(1);
  expect(writes.isDurable(writes.ballotSequence)).toBe(true);
  expect(writes.waitingSinceMs).toBe(Infinity);
});
