import { expect, test } from "bun:test";
import type { KeptService, ServiceStatus } from "../agent_api/mod.ts";
import { shownStatus } from "./shown_status.ts";

const STOPPED = { name: "app", state: "stopped", reason: null } as ServiceStatus;
const KEPT = { name: "app", isStopped: false, up: 0, wanted: 1, problems: ["it waits for bob"] } as KeptService;

test("only a service that somebody has stopped is shown as stopped", () => {
  expect(shownStatus(STOPPED, []).state).toBe("stopped");
  expect(shownStatus(STOPPED, [{ ...KEPT, isStopped: true }]).state).toBe("stopped");
  expect(shownStatus(STOPPED, [{ ...KEPT, up: 1 }]).state).toBe("standby");
  expect(shownStatus(STOPPED, [KEPT])).toMatchObject({ state: "waiting", reason: "it waits for bob" });
});
