import { expect, test } from "bun:test";
import { routerOf } from "./shared_routers.ts";

function router(address: string, mappedAddress?: string, isBehindRouter = true): string | undefined {
  return routerOf({ record: { addresses: [address], isBehindRouter }, mappedAddress, isHeardDirectly: !mappedAddress });
}

test("members share a router by its address from outside, and by their subnet from inside", () => {
  expect(router("192.168.1.2", "203.0.113.1:4000")).toBe(router("192.168.7.3", "203.0.113.1:4001")!);
  expect(router("192.168.1.2", "203.0.113.1:4000")).not.toBe(router("192.168.1.3", "203.0.113.2:4000")!);
  expect(router("192.168.1.2")).toBe(router("192.168.1.3")!);
  expect(router("192.168.1.2")).not.toBe(router("10.0.0.3")!);
  expect(router("192.168.1.2", undefined, false)).toBeUndefined();
});

test("a laptop with a firewall on the LAN of a reachable node is behind no router", () => {
  const record = { addresses: ["10.0.0.2"], isBehindRouter: true };
  expect(routerOf({ record, mappedAddress: undefined, isHeardDirectly: true }, ["10.0.0.1"])).toBeUndefined();
});
