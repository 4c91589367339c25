import { expect, test } from "bun:test";
import { RECENT_BATCHES_MAX, RecentBatches } from "./recent_batches.ts";

const LAST = 2 * RECENT_BATCHES_MAX;

test.each([
  ["the last batch", "ann", 7, LAST, "sent", false],
  ["an earlier batch", "ann", 7, LAST - 1, "sent", false],
  ["a forgotten batch", "ann", 7, 1, "other", false],
  ["a batch of another epoch", "ann", 6, LAST + 1, "other", false],
  ["a batch from before the machine rejoined", "bob", 7, LAST, "sent", false],
  ["a later batch", "ann", 7, LAST + 1, "sent", true],
  ["other files under a sent counter", "ann", 7, LAST, "other", true],
  ["a batch on a node that got none", "bob", 7, 1, "other", true],
])("tells whether it is unsent: %s", (_, node, epoch, counter, checksum, isUnsent) => {
  const batches = new RecentBatches();
  batches.beginEpoch(7);
  for (let sent = 1; sent <= LAST; sent++) batches.add("ann", { epoch: 7, counter: sent, checksum: "sent" });
  expect(batches.isUnsent(node, { epoch, counter, checksum })).toBe(isUnsent);
});

test.each([8, 9])("a lost batch of epoch 7 is still noticed in epoch %d", (epoch) => {
  const batches = new RecentBatches();
  batches.beginEpoch(7);
  batches.add("ann", { epoch: 7, counter: 1, checksum: "sent" });
  batches.beginEpoch(epoch);
  expect(batches.isUnsent("ann", { epoch: 7, counter: 1, checksum: "sent" })).toBe(false);
  expect(batches.isUnsent("ann", { epoch: 7, counter: 2, checksum: "lost" })).toBe(true);
});
