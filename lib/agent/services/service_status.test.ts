import { expect, test } from "bun:test";
import type { InstanceLoad } from "../../service/agent_api/mod.ts";
import type { InstanceView } from "../core/mod.ts";
import { instanceStatus } from "./service_status.ts";

test("an instance's status includes the calls that a trial has counted since the last heartbeat", () => {
  const heartbeat = { calls: 0, errors: 0, memoryBytes: 1 } as InstanceLoad;
  const view = { id: { service: "web", number: 1 }, load: { calls: 3, errors: 1 } } as InstanceView;
  expect(instanceStatus(view, { load: heartbeat, uptimeMs: 0 }).load).toEqual({ ...heartbeat, calls: 3, errors: 1 });
  expect(instanceStatus(view, { load: null, uptimeMs: 0 }).load).toBeNull();
});
