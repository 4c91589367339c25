import { expect, test } from "bun:test";
import { rejection } from "../../base/testing/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { createClient, createServer, type RpcClient } from "../mod.ts";
import { NUMBER, serviceOf, unary, until } from "../testing/test_service.ts";
import { STRANGER_LIMITS, StrangerQuota } from "./stranger_quota.ts";

test("the calls in flight of all connections of one address count together, until they end", async () => {
  const answer = Promise.withResolvers<number>();
  const server = createServer({ ...serviceOf({ wait: unary([], NUMBER, () => answer.promise) }), instance: "one" });
  const quota = new StrangerQuota({ ...STRANGER_LIMITS, callsMax: 1 });
  const from = (address: string): RpcClient => {
    const [here, there] = memoryLinks();
    server.accept(there, undefined, quota.enter(address));
    return createClient(here);
  };
  const first = from("192.0.2.1");
  const second = from("192.0.2.1");
  const other = from("192.0.2.2");
  const calls = [first.call("wait", []), other.call("wait", [])];
  await until(() => server.stats().inFlight === 2);
  expect(await rejection(second.call("wait", []))).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  answer.resolve(1);
  await Promise.all(calls);
  expect(await second.call("wait", [])).toBe(1);
  await server.drain(0);
});

test("a new connection does not renew the rate of its address", () => {
  const quota = new StrangerQuota({ ...STRANGER_LIMITS, requestsPerSecond: 1 });
  const first = quota.enter("192.0.2.1");
  first.admit();
  first.release();
  expect(() => quota.enter("192.0.2.1").admit()).toThrow("calls a second");
  quota.enter("192.0.2.2").admit();
});
