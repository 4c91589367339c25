import { expect, jest, test } from "bun:test";
import { MINUTE, MS, retryWithin, SECOND } from "../../base/mod.ts";
import { settled } from "../../base/testing/mod.ts";
import type { Link } from "../../net/mod.ts";
import { RelayTable } from "./relay_table.ts";

const [USER, STORE] = [{}, {}] as [Link["peer"], Link["peer"]];

function world() {
  const dismissed: string[] = [];
  const table = new RelayTable((peer) => dismissed.push(peer === USER ? "user" : "store"));
  table.add({ peer: STORE, instance: "consensus@1", node: "ann" });
  return { dismissed, table, call: table.add({ peer: USER, instance: "shop@1", node: "ann" }) };
}

test("a drain waits for the calls to users' services, and the store and the agents go on meanwhile", async () => {
  const { dismissed, table, call } = world();
  const drained = table.drain(MINUTE);
  expect(dismissed).toEqual(["user"]);
  expect(() => table.add({ peer: USER, instance: "shop@1" })).toThrow("restarting");
  table.add({ peer: STORE, instance: "nucleus" });
  expect(Bun.peek.status(drained)).toBe("pending");
  call[Symbol.dispose]();
  await drained;
});

test("new calls go on beside a slow one, and are drained after it", async () => {
  const { dismissed, table, call } = world();
  const drained = table.drain(MINUTE);
  const add = (): Disposable => table.add({ peer: USER, instance: "shop@1" });
  const later = await retryWithin(MINUTE, () => Promise.try(add), () => true);
  call[Symbol.dispose]();
  await settled();
  expect([dismissed, Bun.peek.status(drained)]).toEqual([["user", "user"], "pending"]);
  later[Symbol.dispose]();
  await drained;
  expect(add).toThrow("restarting");
});

test.each([
  { beginsAt: 20, endsAt: 31, drainedAt: 31 },
  { beginsAt: 20, endsAt: Infinity, drainedAt: 35 },
  { beginsAt: Infinity, endsAt: Infinity, drainedAt: 25 },
])("a slow call that began beside a WebSocket gets further time, in seconds: %j", async (times) => {
  jest.useFakeTimers();
  using _clock = { [Symbol.dispose]: () => void jest.useRealTimers() };
  const { table } = world();
  const add = (): Disposable => table.add({ peer: USER, instance: "shop@1" });
  const drained = table.drain(25 * SECOND);
  let second = 0;
  let slow: Disposable | undefined;
  while (Bun.peek.status(drained) === "pending") {
    jest.advanceTimersByTime(SECOND);
    await settled();
    if (++second === times.beginsAt) slow = add();
    if (second === times.endsAt) slow![Symbol.dispose]();
    await settled();
    // Quick calls are held only for moments.
    if (second === 28) add()[Symbol.dispose]();
  }
  expect(second).toBe(times.drainedAt);
  expect(add).toThrow("restarting");
});

test("a drain gives up on a call that does not end, and a failed restart ends it", async () => {
  const { table } = world();
  await table.drain(1 * MS);
  table.endDrain();
  expect(() => table.add({ peer: USER, instance: "shop@1" })).not.toThrow();
});

test("only the callers of the node that drains are dismissed", () => {
  const { dismissed, table } = world();
  table.dismissCallersOf("bob", "all");
  table.dismissCallersOf("ann", "drained");
  expect(dismissed).toEqual(["user"]);
  table.dismissCallersOf("ann", "all");
  expect(dismissed).toEqual(["user", "store", "user"]);
});

test("an agent keeps its connection to this one when a node that it reaches through here is lost", () => {
  const { dismissed, table } = world();
  table.add({ peer: STORE, instance: "nucleus", node: "bob" });
  table.dismissCallersOf("bob", "all");
  expect(dismissed).toEqual([]);
});
