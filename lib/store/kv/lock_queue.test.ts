import { expect, test } from "bun:test";
import { thrownBy } from "../../base/testing/mod.ts";
import type { LockPosition } from "./lock_queue.ts";
import { KEY_BYTES_MAX, PAGE_BYTES_MAX } from "./store_limits.ts";
import { enterQueue, lockKey, positionInQueue, VALUE_BYTES_MAX } from "./mod.ts";
import { DirectClient } from "./testing/direct_client.ts";

const PREFIX = "lock/";

/** Asks for the lock as `StoreService.queue` does. */
function enter(user: DirectClient, lease: number, valueBytes = 0): LockPosition | undefined {
  const answer = user.send(enterQueue(PREFIX, lease, new Uint8Array(valueBytes)));
  const queue = answer.kind === "transaction" ? answer.results.at(-1) : undefined;
  if (queue?.kind !== "range") throw new Error(JSON.stringify(answer));
  return positionInQueue(queue, lockKey(PREFIX, lease));
}

test("one lease has a lock, however much the others say of themselves", () => {
  const user = new DirectClient();
  const leases = Array.from({ length: 8 }, () => user.grant());
  const owner = leases.pop()!;
  expect(enter(user, owner)?.waitsFor).toBeUndefined();
  const positions = leases.map((lease) => enter(user, lease, VALUE_BYTES_MAX));
  expect(positions.map((position) => position?.waitsFor)).toEqual([owner, ...leases.slice(0, -1)].map((lease) => {
    return lockKey(PREFIX, lease);
  }));
});

test("nobody gets a lock whose queue is too long to be seen whole", () => {
  const user = new DirectClient();
  const waiter = user.grant();
  const owner = user.grant();
  enter(user, owner);
  // They come before the holder in the order of keys.
  const long = "0".repeat(KEY_BYTES_MAX - 100);
  user.fill(`${PREFIX}${long}`, Math.ceil(PAGE_BYTES_MAX / KEY_BYTES_MAX) + 100);
  expect(thrownBy(() => enter(user, waiter))).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
});
