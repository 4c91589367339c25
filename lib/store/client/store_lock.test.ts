import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { StoreClient } from "./store_client.ts";
import { takeLock } from "./store_lock.ts";

const TTL_MS = 500;

/** Takes a lock of a store that grants the leases 1, 2, ... `onCall` may delay or refuse a call. Returns the lease that has it. */
async function leaseOfLock(onCall: (method: string, lease: number) => unknown): Promise<number> {
  let lease = 0;
  const call = async (method: string): Promise<unknown> => {
    if (method === "lease") lease++;
    await onCall(method, lease);
    return { lease, ttl_secs: TTL_MS / 1_000, fence: 7 };
  };
  const service = { call, stream: () => expect.unreachable(), close: () => Promise.resolve() };
  const client = new StoreClient(service, { next: () => Promise.resolve([]), close() {} });
  const options = { ttlMs: TTL_MS, owner: "test", signal: new AbortController().signal, onWait() {} };
  const held = await takeLock(client, "job", options);
  expect(held.lease.lost.aborted).toBe(false);
  await held.lease.release();
  return held.lease.lease;
}

test("a lease that comes too late to be renewed is not used", async () => {
  const lease = await leaseOfLock((method, lease) => method === "lease" && lease === 1 && Bun.sleep(0.7 * TTL_MS));
  expect(lease).toBeGreaterThan(1);
});

test("a waiter whose lease has ended queues again with a new one", async () => {
  const lease = await leaseOfLock((method, lease) => {
    if (method !== "lease" && lease === 1) throw new CellError("NOT_FOUND", "there is no lease 1");
  });
  expect(lease).toBeGreaterThan(1);
});

test("a lock that is granted after its lease was given up is asked for again", async () => {
  const lease = await leaseOfLock((method, lease) => method !== "lease" && lease === 1 && Bun.sleep(0.8 * TTL_MS));
  expect(lease).toBeGreaterThan(1);
});
