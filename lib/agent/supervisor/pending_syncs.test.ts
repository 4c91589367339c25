import { expect, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
import { SYNC_GRACE_MS } from "../core/mod.ts";
import { PendingSyncs } from "./pending_syncs.ts";

test("a service counts as waiting until shortly after its last sync has ended", async () => {
  let now = 0;
  const syncs = new PendingSyncs(() => now);
  const slow = Promise.withResolvers<void>();
  const tracked = syncs.track("orders", slow.promise);
  await syncs.track("orders", Promise.resolve());
  now += MINUTE;
  expect(syncs.recent()).toEqual(["orders"]);
  slow.reject(new Error("no copy"));
  await expect(tracked).rejects.toThrow("no copy");
  expect(syncs.recent()).toEqual(["orders"]);
  now += SYNC_GRACE_MS;
  expect(syncs.recent()).toEqual([]);
});
