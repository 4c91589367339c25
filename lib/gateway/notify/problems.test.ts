import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { fakeReading } from "../../service/inspect/testing/fake_reading.ts";
import { buildOverview, type Trouble } from "../dashboard/mod.ts";
import { type NodeReport, NodeReportTracker } from "../poller/mod.ts";
import { fakeMember, fakeReport } from "../poller/testing/fake_node.ts";
import type { MemberState } from "../../service/agent_api/mod.ts";
import { ProblemFinder, PROBLEMS_MAX } from "./problems.ts";

const WELL = fakeReport([fakeReading({}, { instance: "shop@1" })]);

/** The dashboard's troubles after these reports of the node pi. */
function troublesAfter(state: MemberState, ...reports: NodeReport[]): Trouble[] {
  const tracker = new NodeReportTracker();
  for (const report of reports) tracker.onReport(report, [], 0);
  const nodes = [tracker.facts(fakeMember("pi", state), 0)];
  const sources = {
    nodes,
    catalog: [],
    kept: [],
    missed: new Set<string>(),
    rttMs: new Map(),
    usualP99Micros: () => undefined,
  };
  return buildOverview(sources, () => true).troubles;
}

function problemsOf(troubles: readonly Trouble[]) {
  return new ProblemFinder().problemsOf(troubles, 0);
}

function trouble(service: string, headline: string, rest: Partial<Trouble> = {}): Trouble {
  return { level: "bad", service, nodes: [], instances: [], headline, detail: null, ...rest };
}

test("what follows from an outage is a detail of it, and a crash elsewhere is not", () => {
  const [outage, ...others] = problemsOf([
    ...troublesAfter("failed", WELL),
    trouble("web", "misses 1 of 3 replicas"),
    trouble("orders", "is not as it was asked for", { level: "warn", detail: "the copy on pi is behind" }),
    trouble("web", "is down", { nodes: ["vps"], instances: ["vps web@1"], detail: "pi is not defined" }),
  ]);
  expect(outage).toMatchObject({
    key: "node pi",
    level: "outage",
    title: "node pi has failed",
    hides: ["web", "orders"],
  });
  expect(outage!.details.slice(1).map((line) => line.split(" ")[0])).toEqual(["shop", "web", "orders"]);
  expect(others.map(({ title }) => title)).toEqual(["web is down (vps)"]);
  expect(problemsOf(troublesAfter("suspect", WELL))).toMatchObject([{ key: "node pi", level: "outage" }]);
});

test("each line of cell health is a problem, and stays the same one when its figures change", () => {
  const keysAt = (n: number): string[] =>
    problemsOf(
      troublesAfter("alive", { ...WELL, problems: [`the disk is full: ${n} MiB free`, `its clock is ${n} s off`] }),
    )
      .map(({ key, level }) => `${level} ${key}`);
  expect(keysAt(3)).toEqual(["bad node pi: the disk is full", "bad node pi: its clock is  s off"]);
  expect(keysAt(12)).toEqual(keysAt(3));
});

test("a copy that no node can take over is a detail of the outage", () => {
  const detail = "its data has 2 of 3 copies: no other node can take one";
  const copies = trouble("orders", "has a problem", { level: "warn", nodes: ["vps"], detail });
  expect(problemsOf([...troublesAfter("failed", WELL), copies])).toMatchObject([{ key: "node pi" }]);
});

test("during an outage, only many failed calls of a user's service are a problem of their own", () => {
  const failing = (service: string, level: Trouble["level"]): Trouble =>
    trouble(service, "fails 9% of its calls", { level, nodes: ["vps"], instances: [`vps ${service}@1`] });
  const troubles = [failing("consensus", "bad"), failing("web", "warn"), failing("orders", "bad")];
  expect(problemsOf([...troublesAfter("failed", WELL), ...troubles]).map(({ key }) => key)).toEqual([
    "node pi",
    "orders",
  ]);
});

test("a restart is only a trace", () => {
  const restarted = { ...WELL, instances: WELL.instances.map((one) => ({ ...one, restarts: 1 })) };
  expect(problemsOf(troublesAfter("alive", WELL, restarted))).toMatchObject([{ key: "shop", level: "past" }]);
});

test("of too many problems the worst remain", () => {
  const mild = Array.from({ length: PROBLEMS_MAX }, (_, n) => trouble(`s${n}`, "is degraded", { level: "warn" }));
  const problems = problemsOf([...mild, trouble("web", "is down")]);
  expect([problems.length, problems[0]!.key]).toEqual([PROBLEMS_MAX, "web"]);
});

test("a trouble that begins or grows long after an outage is a problem of its own", () => {
  const finder = new ProblemFinder();
  const outage = troublesAfter("failed", WELL);
  let nowMs = 0;
  const keysFor10Minutes = (...troubles: Trouble[]): string[] => {
    const polls = Array.from({ length: MINUTE / SECOND }, () => nowMs += 10 * SECOND);
    return polls.map((atMs) => finder.problemsOf([...outage, ...troubles], atMs)).at(-1)!.map(({ key }) => key);
  };
  const web = trouble("web", "misses 1 of 3 replicas");
  const store = trouble("consensus", "fails 9% of its calls", { nodes: ["vps"], instances: ["vps consensus@1"] });
  expect(keysFor10Minutes({ ...web, nodes: ["pi"] })).toEqual(["node pi"]);
  expect(keysFor10Minutes(web)).toEqual(["node pi"]);
  expect(keysFor10Minutes(web, store, trouble("mail", "misses 1 of 1 replica"))).toEqual([
    "node pi",
    "consensus",
    "mail",
  ]);
  expect(keysFor10Minutes(trouble("web", "misses 3 of 3 replicas"))).toEqual(["node pi", "web"]);
});
