import { expect, test } from "bun:test";
import { ConnectionQuota } from "./connection_quota.ts";

test("no node takes the quota of all others, and all together take no more than there are", () => {
  const quota = new ConnectionQuota({ max: 3, nodeMax: 2 });
  const first = quota.take("a", "relaying");
  quota.take("a", "relaying");
  expect(() => quota.take("a", "relaying")).toThrow("relaying: this node has 2 such connections open already");
  quota.take("b", "relaying");
  expect(() => quota.take("c", "relaying")).toThrow("relaying: 3 such connections are open already");
  first[Symbol.dispose]();
  first[Symbol.dispose]();
  expect(quota.taken).toBe(2);
  quota.take("c", "relaying");
});
