import { expect, test } from "bun:test";
import { HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import { ANY_NODE, type KnownFinding } from "../../service/findings/mod.ts";
import { blockingFindings, failingServices, HealthDeadline, lacksNodes, settingsObstacle } from "./health_rules.ts";

/** The findings that count against an upgrade. */
function counted(now: KnownFinding[], findings: KnownFinding[] = [], failing: string[] = []): unknown[] {
  return blockingFindings(now, { failing, findings });
}

function found(code: KnownFinding["code"], service: string, rest: Partial<KnownFinding> = {}): KnownFinding {
  return { code, service, text: "lorem", ...rest };
}

test("a further missing copy counts against a binary, and a copy that has returned does not", () => {
  const many = [found("copies-missing", "db", { missing: 2 })];
  const few = [found("copies-missing", "db", { missing: 1 })];
  expect(counted(many, few)).toEqual(many);
  expect(counted(few, many)).toEqual([]);
});

test.each([
  found("listener-closed", "gateway", { subject: "public" }),
  found("store-no-majority", "consensus"),
  found("port-lost", "shop", { subject: "port 8080" }),
  found("copies-missing", "orders", { missing: 1 }),
])("$code counts against a binary only if it is new", (finding) => {
  expect(counted([finding])).toEqual([finding]);
  expect(counted([{ ...finding, text: "in other words" }], [finding])).toEqual([]);
});

test("another listener that is off is a new problem, and a dead letter is none", () => {
  const before = [found("listener-closed", "gateway", { subject: "http" })];
  const now = [...before, found("listener-closed", "gateway", { subject: "public" }), found("dead-letters", "shop")];
  expect(counted(now, before)).toEqual([now[1]]);
});

test("a service that was failing before does not count, and another one does", () => {
  const other = found("health-check-failing", "shop");
  const now = [found("service-down", "preview"), found("instance-crash-looping", "preview"), other];
  expect(counted(now, [], ["preview"])).toEqual([other]);
});

test("a slow start moves the deadline to three minutes at most, and a crash loop does not move it", () => {
  const deadline = new HealthDeadline(0);
  deadline.observe([{ state: "up", restarts: 0 }, { state: "starting", restarts: 1 }], 50 * SECOND);
  expect(deadline.atMs).toBe(MINUTE);
  deadline.observe([{ state: "starting", restarts: 0 }], 55 * SECOND);
  expect(deadline.atMs).toBe(115 * SECOND);
  deadline.observe([{ state: "starting", restarts: 0 }], 170 * SECOND);
  expect(deadline.atMs).toBe(3 * MINUTE);
});

test("the old agent's wait for relayed calls is not taken from the new agent's minute", () => {
  const deadline = new HealthDeadline(0);
  deadline.observeOldAgent(28 * SECOND);
  expect(deadline.atMs).toBe(88 * SECOND);
  deadline.observeOldAgent(80 * SECOND);
  expect(deadline.atMs).toBe(100 * SECOND);
});

test("a service fails if it is down or between two crashes, and not if it starts or has crashed long ago", () => {
  const services = [
    { name: "down", state: "down" },
    { name: "new", state: "starting" },
    { name: "loops", state: "up" },
    { name: "old", state: "up" },
  ] as const;
  const instances = [
    { service: "loops", state: "up", restarts: 9, uptimeMs: 1 },
    { service: "old", state: "up", restarts: 9, uptimeMs: HOUR },
  ] as const;
  expect(failingServices(services, instances, [found("service-down", "down"), found("service-starting", "new")]))
    .toEqual([
      "down",
      "loops",
    ]);
});

test("a site in maintenance does not count against an upgrade", () => {
  const finding = { code: "program-unavailable", service: "cloud", text: "cloud@1 is unavailable" };
  expect(failingServices([{ name: "cloud", state: "up" }], [], [finding])).toEqual(["cloud"]);
});

test("a refused setting keeps an upgrade from beginning, and another warning does not", () => {
  const other = { code: "secret-missing", text: "no KEY" };
  expect(settingsObstacle([other])).toBeUndefined();
  expect(settingsObstacle([other, { code: "setting-refused", text: "bad port" }])).toStartWith("bad port\nCorrect");
});

test.each([
  [[ANY_NODE], true],
  [["bob"], true],
  [["ann"], false],
  [["ann", "bob"], false],
])("without bob, whether no wait can bring the copies that %j lack", (causedBy, isFutile) => {
  expect(lacksNodes(found("copies-missing", "db", { causedBy }), ["bob"])).toBe(isFutile);
});
