import { expect, test } from "bun:test";
import { HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import { findingOfOlderLine, lineOf } from "../../service/findings/mod.ts";
import { blockingFindings, failingServices, HealthDeadline, lacksNodes, settingsObstacle } from "./health_rules.ts";

const WELL = { failing: [], problems: [] };

/** The lines of an older agent that count against an upgrade. */
function newProblems(lines: string[], { failing, problems }: { failing: string[]; problems: string[] }): string[] {
  const before = { failing, findings: problems.map(findingOfOlderLine) };
  return blockingFindings(lines.map(findingOfOlderLine), before).map(lineOf);
}

test("a further missing copy counts against a binary, and a copy that has returned does not", () => {
  const one = ["db: its data has 1 of 3 copies"];
  const two = ["db: its data has 2 of 3 copies"];
  expect(newProblems(one, { failing: [], problems: two })).toEqual(one);
  expect(newProblems(two, { failing: [], problems: one })).toEqual([]);
});

test.each([
  "gateway: public is off: the port is in use",
  "consensus: no majority: 1 of 3 members answers",
  "shop: port 8080, which the instance before had, is open no more. See: cell logs shop",
  "orders: its data has 2 of 3 copies: ann is behind",
])("%s: counts against a binary only if it is new", (line) => {
  expect(newProblems([line], WELL)).toEqual([line]);
  expect(newProblems([`${line}, in other words`], { failing: [], problems: [line] })).toEqual([]);
});

test("another listener that is off is a new problem, and a dead letter is none", () => {
  const before = { failing: [], problems: ["gateway: http is off: in use"] };
  const now = [...before.problems, "gateway: public is off: in use", "shop: shop.take has dead letters: 1"];
  expect(newProblems(now, before)).toEqual([now[1]!]);
});

test("a service that was failing before does not count, and another one does", () => {
  const lines = ["preview is down, 0 of 1 up", "preview@7 is crash-looping", "shop@1 fails its health check: 500"];
  expect(newProblems(lines, { failing: ["preview"], problems: [] })).toEqual([lines[2]!]);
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
  expect(failingServices(services, instances, ["down is down", "new is starting"].map(findingOfOlderLine))).toEqual([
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
  ["no other node can take one", true],
  ["bob is unreachable", true],
  ["ann is unreachable", false],
  ["ann is catching up, bob is unreachable", false],
])("without bob, whether no wait can bring the copies if %s", (why, isFutile) => {
  expect(lacksNodes(findingOfOlderLine(`db: its data has 1 of 3 copies: ${why}`), ["bob"])).toBe(isFutile);
});
