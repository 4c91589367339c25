import { expect, test } from "bun:test";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import { CALLS_MAX, CALLS_PER_SERVICE_MAX, Lanes } from "./lanes.ts";

test("streams never share a connection with requests, and one service cannot take all calls", () => {
  const lanes = new Lanes((service) => ({ service }) as RemoteService);
  const request = lanes.take("web", "request");
  const streams = new Set(Array.from({ length: CALLS_PER_SERVICE_MAX - 1 }, () => lanes.take("web", "stream")));
  expect([streams.size, streams.has(request)]).toEqual([20, false]);
  expect(() => lanes.take("web", "request")).toThrow("too many requests");
  for (let calls = CALLS_PER_SERVICE_MAX; calls < CALLS_MAX; calls++) lanes.take("api", "request");
  expect(() => lanes.take("third", "request")).toThrow("too many requests");
  lanes.release(request);
  expect(lanes.take("web", "request")).toBe(request);
});
