import { expect, test } from "bun:test";
import type { ServiceStatus } from "../../lib/service/agent_api/mod.ts";
import { handlingOf } from "../../lib/schema/mod.ts";
import { waitReason } from "./backlog_reasons.ts";

const ROW = { event: "job", handler: "w.work", waiting: 1, running: 0, oldestMs: 5, dead: 0 };
const events = JSON.stringify({ handles: { work: handlingOf({ on: "job" }) }, publishes: {} });

function reasonWith(states: (ServiceStatus["state"] | "away")[], row = ROW) {
  const parties = states.map((_, index) => ({ service: "w", node: `n${index}`, events }));
  const services = new Map(
    states.map((state, index) => [`n${index}`, state === "away" ? state : [{ name: "w", state }]]),
  );
  return waitReason(row, parties, services);
}

test("waiting events have a reason only if no node can run them", () => {
  expect(reasonWith(["stopped", "away"])).toBe("stopped");
  expect(reasonWith(["stopped", "down"])).toBe("failing");
  expect(reasonWith(["away"])).toBe("node away");
  expect(reasonWith(["stopped", "idle"])).toBeNull();
});

test("a handler is removed when no release has it for this event", () => {
  expect(reasonWith([])).toBe("removed");
  expect(reasonWith(["up"], { ...ROW, event: "earlier" })).toBe("removed");
});

test("a kept service that waits for its lease is not called stopped", () => {
  const services = new Map([["n", [{ name: "w", state: "stopped" as const }]]]);
  const reasons = [false, true].map((isStopped) =>
    waitReason(ROW, [{ service: "w", node: "n", events }], services, [{ name: "w", isStopped }])
  );
  expect(reasons).toEqual([null, "stopped"]);
});

test("a service's declarations are read once for all of its handlers", () => {
  let reads = 0;
  const parties = [{
    service: "w",
    node: "n",
    get events() {
      reads++;
      return events;
    },
  }];
  waitReason(ROW, parties, new Map());
  const readsForOne = reads;
  for (const handler of ["w.second", "w.third"]) waitReason({ ...ROW, handler }, parties, new Map());
  expect(reads).toBe(readsForOne);
});
