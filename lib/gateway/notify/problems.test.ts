import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { fakeReading } from "../../service/inspect/testing/fake_reading.ts";
import { buildOverview, type Trouble } from "../dashboard/mod.ts";
import { type NodeReport, NodeReportTracker } from "../poller/mod.ts";
import { fakeMember, fakeReport } from "../poller/testing/fake_node.ts";
import type { MemberState } from "../../service/agent_api/mod.ts";
import { ANY_NODE, type FindingCode, type KnownFinding } from "../../service/findings/mod.ts";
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

function trouble(service: string, code: FindingCode, rest: Partial<Trouble> = {}): Trouble {
  return { code, level: "bad", service, nodes: [], instances: [], headline: code, detail: null, ...rest };
}

function reported(...findings: KnownFinding[]): Trouble[] {
  return troublesAfter("alive", { ...WELL, findings });
}

test("a starting replica does not delay another trouble of its service", () => {
  const starting = trouble("web", "service-short", { isStarting: true });
  expect(problemsOf([starting])[0]!.isStarting).toBe(true);
  expect(problemsOf([starting, trouble("web", "calls-failing")])[0]!.isStarting).toBeUndefined();
});

test("what follows from an outage is a detail of it, and a crash elsewhere is not", () => {
  const [outage, ...others] = problemsOf([
    ...troublesAfter("failed", WELL),
    trouble("web", "service-short", { missing: 1 }),
    trouble("orders", "files-awaited", { level: "warn", causedBy: ["pi"] }),
    trouble("web", "service-down", { nodes: ["vps"], instances: ["vps web@1"], detail: "pi is not defined" }),
  ]);
  expect(outage).toMatchObject({
    key: "node pi",
    level: "outage",
    title: "node pi has failed",
    hides: ["web", "orders"],
  });
  expect(outage!.details.slice(1).map((line) => line.split(" ")[0])).toEqual(["shop", "web", "orders"]);
  expect(others.map(({ title }) => title)).toEqual(["web service-down (vps)"]);
  expect(problemsOf(troublesAfter("suspect", WELL))).toMatchObject([{ key: "node pi", level: "outage" }]);
});

test("a finding stays the same problem when its text changes", () => {
  const problemFor = (text: string) => problemsOf(reported({ code: "disk-full", subject: "/sd1", text }))[0]!;
  const { key } = problemFor("the disk of /sd1 is full: 3 MiB free");
  expect(problemFor("no room is left").key).toBe(key);
});

test("findings whose subjects differ only in a digit are two problems", () => {
  const letters = (subject: string): KnownFinding => (
    { code: "dead-letters", service: "jobs", subject, text: `${subject} has dead letters: 1` }
  );
  expect(problemsOf(reported(letters("step1"), letters("step2"))).map(({ title }) => title))
    .toEqual(["jobs: step1 has dead letters (pi)", "jobs: step2 has dead letters (pi)"]);
});

test.each([["listener-closed", 2], ["dead-letters", 2], ["host-taken", 1], ["store-no-majority", 1]] as const)(
  "%s on two nodes makes %d problems",
  (code, count) => {
    const [onPi] = reported({ code, service: "shop", text: "lorem" });
    expect(problemsOf([onPi!, { ...onPi!, nodes: ["vps"] }])).toHaveLength(count);
  },
);

test("a title names its service once", () => {
  const failing = reported({ code: "health-check-failing", service: "shop", text: "shop@1 fails its check: 500" });
  expect(problemsOf(failing)[0]!.title).toBe("shop@1 fails its check (pi)");
});

test("a word that is also a failed node's name makes no finding an effect of that outage", () => {
  const outage = { ...troublesAfter("failed")[0]!, nodes: ["backup"] };
  const failing = reported({ code: "backup-failing", service: "shop", text: "its backup in /x fails" });
  expect(problemsOf([outage, ...failing]).map(({ key }) => key)).toEqual(["node backup", "shop backup-failing"]);
});

test("a backup that is down is posted, as the same problem as one that fails", () => {
  const down = reported({ code: "backup-down", service: "shop", text: "its backup in /x fails" });
  expect(problemsOf(down).map(({ key, level }) => [key, level])).toEqual([["shop backup-failing", "warn"]]);
});

test("a copy that no node can take over is a detail of the outage", () => {
  const copies = trouble("orders", "copies-missing", { level: "warn", nodes: ["vps"], causedBy: [ANY_NODE] });
  expect(problemsOf([...troublesAfter("failed", WELL), copies])).toMatchObject([{ key: "node pi" }]);
});

test("during an outage, only many failed calls of a user's service are a problem of their own", () => {
  const failing = (service: string, level: Trouble["level"]): Trouble =>
    trouble(service, "calls-failing", { level, nodes: ["vps"], instances: [`vps ${service}@1`] });
  const troubles = [failing("consensus", "bad"), failing("web", "warn"), failing("orders", "bad")];
  expect(problemsOf([...troublesAfter("failed", WELL), ...troubles]).map(({ key }) => key)).toEqual([
    "node pi",
    "orders",
  ]);
});

test.each([
  { failsAt: 0, majorityAt: 0, reportedAt: 4 },
  { failsAt: 0, majorityAt: 10, reportedAt: 13 },
  { failsAt: 5, majorityAt: 10, reportedAt: 5 },
])(
  "an outage explains a failing health check until the failover, in minutes: %j",
  ({ failsAt, majorityAt, reportedAt }) => {
    const finder = new ProblemFinder();
    const polls = Array.from({ length: 15 }, (_, minute) =>
      finder.problemsOf([
        ...troublesAfter("failed", WELL),
        ...minute < majorityAt ? [trouble("consensus", "store-no-majority")] : [],
        ...minute >= failsAt ? [trouble("web", "health-check-failing", { level: "warn", nodes: ["vps"] })] : [],
      ], minute * MINUTE));
    expect(polls.findIndex((problems) => problems.some(({ key }) => key === "web"))).toBe(reportedAt);
  },
);

test.each([
  { failsAt: 0, majorityAt: 0, reportedAt: 0 },
  { failsAt: 1, majorityAt: 10, reportedAt: 13 },
  { failsAt: 5, majorityAt: 10, reportedAt: 5 },
])("an outage explains many failed calls while nothing can fail over, in minutes: %j", (minutes) => {
  const finder = new ProblemFinder();
  const polls = Array.from({ length: 15 }, (_, minute) =>
    finder.problemsOf([
      ...troublesAfter("failed", WELL),
      ...minute < minutes.majorityAt ? [trouble("consensus", "store-no-majority")] : [],
      ...minute >= minutes.failsAt ? [trouble("web", "calls-failing", { level: "bad", nodes: ["vps"] })] : [],
    ], minute * MINUTE));
  expect(polls.findIndex((problems) => problems.some(({ key }) => key === "web"))).toBe(minutes.reportedAt);
});

test("a few failed calls after an outage do not hide many that begin later", () => {
  const finder = new ProblemFinder();
  const polls = Array.from({ length: 8 }, (_, minute) =>
    finder.problemsOf([
      ...troublesAfter("failed", WELL),
      trouble("consensus", "store-no-majority"),
      trouble("web", "calls-failing", { level: minute < 6 ? "warn" : "bad", nodes: ["vps"] }),
    ], minute * MINUTE));
  expect(polls.findIndex((problems) => problems.some(({ key }) => key === "web"))).toBe(6);
});

test("a restart is only a trace", () => {
  const restarted = { ...WELL, instances: WELL.instances.map((one) => ({ ...one, restarts: 1 })) };
  expect(problemsOf(troublesAfter("alive", WELL, restarted))).toMatchObject([{ key: "shop", level: "past" }]);
});

test("of too many problems the worst remain", () => {
  const mild = Array.from({ length: PROBLEMS_MAX }, (_, n) => trouble(`s${n}`, "service-degraded", { level: "warn" }));
  const problems = problemsOf([...mild, trouble("web", "service-down")]);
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
  const web = trouble("web", "service-short", { missing: 1 });
  const store = trouble("consensus", "calls-failing", { nodes: ["vps"], instances: ["vps consensus@1"] });
  expect(keysFor10Minutes({ ...web, nodes: ["pi"] })).toEqual(["node pi"]);
  expect(keysFor10Minutes(web)).toEqual(["node pi"]);
  expect(keysFor10Minutes(web, store, trouble("mail", "service-short", { missing: 1 }))).toEqual([
    "node pi",
    "consensus",
    "mail",
  ]);
  expect(keysFor10Minutes(trouble("web", "service-short", { missing: 3 }))).toEqual(["node pi", "web"]);
});
