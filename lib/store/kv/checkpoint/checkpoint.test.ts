import { expect, test } from "bun:test";
import { MalformedError } from "../../../base/mod.ts";
import { thrownBy } from "../../../base/testing/mod.ts";
import { BLOCK_HEADER_BYTES, checksumOf, FORM } from "./checkpoint_block.ts";
import { CheckpointLoader } from "../mod.ts";
import { PIECE_BYTES_MAX } from "../store_limits.ts";
import { checkpointBytes, loadStore } from "../testing/checkpoint_bytes.ts";
import { DirectClient } from "../testing/direct_client.ts";

/** A user of a store that has something of everything. */
function userOfAll(): DirectClient {
  const user = new DirectClient();
  const lease = user.grant();
  user.put("a", "x".repeat(1_000_000), lease);
  user.put("a", "y".repeat(1_000_000));
  user.put("b", "", lease);
  user.send({ kind: "open_session", lease });
  user.send({ kind: "set_rule", rule: { prefix: "", caller: "*", access: "admin" } });
  user.send({ kind: "transaction", conditions: [], success: [], failure: [] }, "user", {
    session: user.store.index - 1,
    number: 1,
    firstOpen: 1,
  });
  return user;
}

test("a checkpoint is of the moment when it was asked for, in pieces of bounded size", () => {
  const user = userOfAll();
  const before = checkpointBytes(user.store);
  const pieces = user.store.checkpoint();
  user.put("a", "later");
  user.send({ kind: "end_leases", leases: [1] });
  const sizes: number[] = [];
  const loader = new CheckpointLoader();
  for (const piece of pieces) {
    sizes.push(piece.length);
    loader.add(piece);
  }
  expect(Math.max(...sizes)).toBeLessThanOrEqual(PIECE_BYTES_MAX);
  const loaded = loader.finish();
  expect(checkpointBytes(loaded)).toEqual(before);
  expect(loaded.keysOf(1)).toEqual(["b"]);
});

test("a checkpoint that is cut off anywhere, or damaged, is noticed", () => {
  const user = new DirectClient();
  user.put("a", "x");
  const bytes = checkpointBytes(user.store);
  for (let length = 0; length < bytes.length; length++) {
    expect(thrownBy(() => loadStore(bytes.subarray(0, length), 50))).toBeInstanceOf(MalformedError);
  }
  for (let at = 0; at < bytes.length; at++) {
    const damaged = bytes.slice();
    damaged[at]! ^= 1 << (at % 8);
    expect(thrownBy(() => loadStore(damaged))).toBeInstanceOf(MalformedError);
  }
});

test("a checkpoint whose keys are out of order is refused", () => {
  const user = new DirectClient();
  user.put("a", "x");
  user.put("b", "x");
  const bytes = checkpointBytes(user.store);
  const records = bytes.subarray(FORM.length + BLOCK_HEADER_BYTES);
  // Both are there once more: as changes, which may come in any order.
  records[records.indexOf(0x61)] = 0x63;
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(FORM.length + 4, checksumOf(records), true);
  expect(thrownBy(() => loadStore(bytes)).message).toContain("out of order");
});

test("a checkpoint of a newer version says so", () => {
  const bytes = checkpointBytes(new DirectClient().store).with(3, 9);
  expect(thrownBy(() => loadStore(bytes)).message).toContain("a newer cell can read it");
});
