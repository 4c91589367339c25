import { expect, test } from "bun:test";
import { thrownBy } from "../../base/testing/mod.ts";
import { PAGE_BYTES_MAX } from "./store_limits.ts";
import { enterQueue, KEY_BYTES_MAX, lockKey, type LockPlace, placeInQueue, VALUE_BYTES_MAX } from "./mod.ts";
import { User } from "./testing/user.ts";

const PREFIX = "lock/";

/** Asks for the lock as `StoreService.queue` does. */
function enter(user: User, lease: number, valueBytes = 0): LockPlace | undefined {
  const answer = user.send(enterQueue(PREFIX, lease, new Uint8Array(valueBytes)));
  const queue = answer.kind === "transaction" ? answer.results.at(-1) : undefined;
  if (queue?.kind !== "range") throw new Error(JSON.stringify(answer));
  return placeInQueue(queue, lockKey(PREFIX, lease));
}

test("one lease has a lock, however much the others say of themselves", () => {
  const user = new User();
  const leases = Array.from({ length: 8 }, () => user.grant());
  const holder = leases.pop()!;
  expect(enter(user, holder)?.waitsFor).toBeUndefined();
  const places = leases.map((lease) => enter(user, lease, VALUE_BYTES_MAX));
  expect(places.map((place) => place?.waitsFor)).toEqual([holder, ...leases.slice(0, -1)].map((lease) => {
    return lockKey(PREFIX, lease);
  }));
});

test("nobody gets a lock whose queue is too long to be seen whole", () => {
  const user = new User();
  const [waiter, holder] = [user.grant(), user.grant()];
  enter(user, holder);
  // They come before the holder in the order of keys.
  const long = "0".repeat(KEY_BYTES_MAX - 100);
  user.fill(`${PREFIX}${long}`, Math.ceil(PAGE_BYTES_MAX / KEY_BYTES_MAX) + 100);
  expect(thrownBy(() => enter(user, waiter))).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
});
