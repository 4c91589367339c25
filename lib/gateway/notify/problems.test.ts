import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { fakeReading } from "../../service/inspect/testing/fake_reading.ts";
import { buildOverview, type ClusterFinding } from "../dashboard/mod.ts";
import { type NodeReport, NodeReportTracker } from "../poller/mod.ts";
import { fakeMember, fakeReport } from "../poller/testing/fake_node.ts";
import type { MemberState } from "../../service/agent_api/mod.ts";
import { ANY_NODE, type FindingCode, type KnownFinding } from "../../service/findings/mod.ts";
import { ProblemFinder, PROBLEMS_MAX } from "./problems.ts";

const WELL = fakeReport([fakeReading({}, { instance: "shop@1" })]);

/** The dashboard's findings after these reports of the node pi. */
function findingsAfter(state: MemberState, ...reports: NodeReport[]): ClusterFinding[] {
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
  return buildOverview(sources, () => true).findings;
}

function problemsOf(findings: readonly ClusterFinding[]) {
  return new ProblemFinder().problemsOf(findings, 0);
}

function finding(service: string, code: FindingCode, rest: Partial<ClusterFinding> = {}): ClusterFinding {
  return { code, severity: "problem", service, nodes: [], instances: [], headline: code, text: "", ...rest };
}

function reported(...findings: KnownFinding[]): ClusterFinding[] {
  return findingsAfter("alive", { ...WELL, findings });
}

test("a starting replica does not delay another finding of its service", () => {
  const starting = finding("web", "service-short", { isStarting: true });
  expect(problemsOf([starting])[0]!.isStarting).toBe(true);
  expect(problemsOf([starting, finding("web", "calls-failing")])[0]!.isStarting).toBeUndefined();
});

test("what follows from an outage is a detail of it, and a crash elsewhere is not", () => {
  const [outage, ...others] = problemsOf([
    ...findingsAfter("failed", WELL),
    finding("web", "service-short", { missing: 1 }),
    finding("orders", "files-awaited", { severity: "warning", causedBy: ["pi"] }),
    finding("web", "service-down", { nodes: ["vps"], instances: ["vps web@1"], text: "pi is not defined" }),
  ]);
  expect(outage).toMatchObject({
    key: "node pi",
    isOutage: true,
    title: "node pi has failed",
    hides: ["web", "orders"],
  });
  expect(outage!.details.slice(1).map((line) => line.split(" ")[0])).toEqual(["shop", "web", "orders"]);
  expect(others.map(({ title }) => title)).toEqual(["web service-down (vps)"]);
  expect(problemsOf(findingsAfter("suspect", WELL))).toMatchObject([{ key: "node pi", isOutage: true }]);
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
  const outage = { ...findingsAfter("failed")[0]!, nodes: ["backup"] };
  const failing = reported({ code: "backup-failing", service: "shop", text: "its backup in /x fails" });
  expect(problemsOf([outage, ...failing]).map(({ key }) => key)).toEqual(["node backup", "shop backup-failing"]);
});

test("a backup that is down is posted, as the same problem as one that fails", () => {
  const down = reported({ code: "backup-down", service: "shop", text: "its backup in /x fails" });
  expect(problemsOf(down).map(({ key, severity }) => [key, severity])).toEqual([["shop backup-failing", "warning"]]);
});

test("a copy that no node can take over is a detail of the outage", () => {
  const copies = finding("orders", "copies-missing", { severity: "warning", nodes: ["vps"], causedBy: [ANY_NODE] });
  expect(problemsOf([...findingsAfter("failed", WELL), copies])).toMatchObject([{ key: "node pi" }]);
});

test("during an outage, only many failed calls of a user's service are a problem of their own", () => {
  const failing = (service: string, severity: string): ClusterFinding =>
    finding(service, "calls-failing", { severity, nodes: ["vps"], instances: [`vps ${service}@1`] });
  const findings = [failing("consensus", "problem"), failing("web", "warning"), failing("orders", "problem")];
  expect(problemsOf([...findingsAfter("failed", WELL), ...findings]).map(({ key }) => key)).toEqual([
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
        ...findingsAfter("failed", WELL),
        ...minute < majorityAt ? [finding("consensus", "store-no-majority")] : [],
        ...minute >= failsAt ? [finding("web", "health-check-failing", { severity: "warning", nodes: ["vps"] })] : [],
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
      ...findingsAfter("failed", WELL),
      ...minute < minutes.majorityAt ? [finding("consensus", "store-no-majority")] : [],
      ...minute >= minutes.failsAt ? [finding("web", "calls-failing", { severity: "problem", nodes: ["vps"] })] : [],
    ], minute * MINUTE));
  expect(polls.findIndex((problems) => problems.some(({ key }) => key === "web"))).toBe(minutes.reportedAt);
});

test("a few failed calls after an outage do not hide many that begin later", () => {
  const finder = new ProblemFinder();
  const polls = Array.from({ length: 8 }, (_, minute) =>
    finder.problemsOf([
      ...findingsAfter("failed", WELL),
      finding("consensus", "store-no-majority"),
      finding("web", "calls-failing", { severity: minute < 6 ? "warning" : "problem", nodes: ["vps"] }),
    ], minute * MINUTE));
  expect(polls.findIndex((problems) => problems.some(({ key }) => key === "web"))).toBe(6);
});

test("a restart is only a trace", () => {
  const restarted = { ...WELL, instances: WELL.instances.map((one) => ({ ...one, restarts: 1 })) };
  expect(problemsOf(findingsAfter("alive", WELL, restarted))).toMatchObject([{ key: "shop", severity: "past" }]);
});

test("of too many problems the worst remain", () => {
  const mild = Array.from(
    { length: PROBLEMS_MAX },
    (_, n) => finding(`s${n}`, "service-degraded", { severity: "warning" }),
  );
  const problems = problemsOf([...mild, finding("web", "service-down")]);
  expect([problems.length, problems[0]!.key]).toEqual([PROBLEMS_MAX, "web"]);
});

test("a finding that begins or grows long after an outage is a problem of its own", () => {
  const finder = new ProblemFinder();
  const outage = findingsAfter("failed", WELL);
  let nowMs = 0;
  const keysFor10Minutes = (...findings: ClusterFinding[]): string[] => {
    const polls = Array.from({ length: MINUTE / SECOND }, () => nowMs += 10 * SECOND);
    return polls.map((atMs) => finder.problemsOf([...outage, ...findings], atMs)).at(-1)!.map(({ key }) => key);
  };
  const web = finding("web", "service-short", { missing: 1 });
  const store = finding("consensus", "calls-failing", { nodes: ["vps"], instances: ["vps consensus@1"] });
  expect(keysFor10Minutes({ ...web, nodes: ["pi"] })).toEqual(["node pi"]);
  expect(keysFor10Minutes(web)).toEqual(["node pi"]);
  expect(keysFor10Minutes(web, store, finding("mail", "service-short", { missing: 1 }))).toEqual([
    "node pi",
    "consensus",
    "mail",
  ]);
  expect(keysFor10Minutes(finding("web", "service-short", { missing: 3 }))).toEqual(["node pi", "web"]);
});
