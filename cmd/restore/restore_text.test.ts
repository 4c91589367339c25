import { expect, test } from "bun:test";
import type { RestorePlan } from "../../lib/backup/cluster/restore/mod.ts";
import { drillSummary, type ServiceOutcome, stepsLeft } from "./restore_text.ts";

const outcome = (name: string, state: ServiceOutcome["state"]): ServiceOutcome => ({ name, state, reason: null });

test("the commands for a lost member end at a refused takeover, and so remove nobody", () => {
  const plan: RestorePlan = {
    place: "/mnt/usb",
    state: "",
    timeMs: 0,
    node: "vps",
    members: ["attic"],
    services: [{ name: "notes", source: "", dataAtMs: 1, warning: null, place: null, hasData: false }],
    hosts: [],
    uncovered: [],
    storeSnapshot: null,
    hasStore: true,
  };
  const step = stepsLeft(plan, [outcome("notes", "waits")]).find((one) => one.startsWith("Only if"))!;
  const run = (status: string): string =>
    String(Bun.spawnSync(["sh", "-c", `cell() { echo "$1"; ${status}; }; ${step.split(": ")[1]}`]).stdout);
  expect(run("true")).toBe("data\nmembers\nconsensus\n");
  expect(run("false")).toBe("data\n");
});

test("a drill does not count a stopped service as one that has failed to come up", () => {
  const [up, stopped, down] = [outcome("web", "up"), outcome("mailer", "stopped"), outcome("db", "down")];
  expect(drillSummary([up, stopped])).toStartWith("drill: 1 of 1 services came up healthy, and 1 stayed stopped.");
  expect(drillSummary([up, down])).toStartWith("drill: 1 of 2 services came up healthy.");
});
