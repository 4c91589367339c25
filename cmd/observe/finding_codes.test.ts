/** Sends every code through every consumer of findings. */
import { expect, test } from "bun:test";
import { blockingFindings } from "../../lib/agent/upgrade/health_rules.ts";
import { buildOverview } from "../../lib/gateway/dashboard/build_overview.ts";
import { findingSamples } from "../../lib/gateway/metrics/metric_families.ts";
import { ProblemFinder } from "../../lib/gateway/notify/problems.ts";
import { NodeReportTracker } from "../../lib/gateway/poller/mod.ts";
import { fakeKept, fakeMember, fakeReport } from "../../lib/gateway/poller/testing/fake_node.ts";
import type { Finding, FleetStatus, KeptService } from "../../lib/service/agent_api/mod.ts";
import {
  DEPLOY_RULES,
  FINDING_RULES,
  type FindingRule,
  PLACEMENT_RULES,
  STATE_RULES,
} from "../../lib/service/findings/mod.ts";
import { fakeReading } from "../../lib/service/inspect/testing/fake_reading.ts";
import { findingsPage } from "../../scripts/reference/findings_page.ts";
import { clusterReport } from "./cluster_health.ts";
import { nodeReport } from "./health_report.ts";

const RULES = Object.entries<FindingRule>(FINDING_RULES).filter(([code]) => !(code in DEPLOY_RULES));
const PAGE = findingsPage();
/** No consumer can learn anything from this sentence. */
const ABOUT = { service: "hello", text: "lorem ipsum" };
const PI = fakeMember("pi");

/** Each consumer's response to a finding that reaches it as those of `group` do. */
function consequencesOf(finding: Finding, group: "state" | "kept" | "node"): object {
  const findings = group === "kept" ? [] : [finding];
  const kept: KeptService[] = group === "kept" ? [fakeKept({ pi: "up", vps: "up" }, [finding])] : [];
  const fleet = { services: kept, nodes: [], refused: {} } as unknown as FleetStatus;
  const cluster = clusterReport(fleet, [PI], [{ member: PI, value: findings }]);
  const tracker = new NodeReportTracker();
  tracker.onReport({ ...group === "state" ? reportInState(finding.code) : fakeReport([]), findings }, [], 0);
  const sources = { catalog: [], kept, missed: new Set<string>(), rttMs: new Map(), usualP99Micros: () => undefined };
  const { findings: shown } = buildOverview({ ...sources, nodes: [tracker.facts(PI, 0)] }, () => true);
  return {
    isNodeHealthy: nodeReport(findings, kept).healthy,
    isClusterHealthy: cluster.healthy,
    json: cluster.findings.map(({ code }) => code),
    dashboard: shown.map(({ code, severity }) => `${severity} ${code}`),
    posted: new ProblemFinder().problemsOf(shown, 0).map(({ isOutage, severity }) => isOutage ? "outage" : severity),
    metric: findingSamples([finding]),
    blocksUpgrade: blockingFindings([finding], { failing: [], findings: [] }).length > 0,
  };
}

/** A report in which hello, or one of its two instances, has the state that a code names. */
function reportInState(code: string): ReturnType<typeof fakeReport> {
  const [, what, state] = /^(\w+)-(.*)/.exec(code)!;
  const report = fakeReport(["hello@1", "hello@2"].map((instance) => fakeReading({}, { instance })));
  Object.assign(what === "service" ? report.services[0]! : report.instances[0]!, { state });
  return code === "service-down" ? { ...report, instances: [], readings: [] } : report;
}

function expected(code: string, rule: Partial<FindingRule>): object {
  const { severity, fails, blocksUpgrade = false, isQuiet } = rule;
  const posted = ["node-failed", "node-silent"].includes(code) ? "outage" : severity;
  return {
    isNodeHealthy: fails !== "node",
    isClusterHealthy: fails === undefined,
    json: [code],
    dashboard: severity === "note" ? [] : [`${severity} ${code}`],
    posted: severity === "note" || isQuiet ? [] : [posted],
    metric: [{ labels: { code, severity, service: "hello" }, value: 1 }],
    blocksUpgrade,
  };
}

test.each(RULES)("every consumer treats %s as its row says", (code, rule) => {
  const group = code in STATE_RULES ? "state" : code in PLACEMENT_RULES ? "kept" : "node";
  expect(consequencesOf({ code, ...ABOUT }, group)).toEqual(expected(code, rule));
  expect(PAGE).toContain(`### \`${code}\``);
});

test("a code of a newer node has the consequences that it brings, and otherwise is a warning", () => {
  const rule = { severity: "problem", fails: "cluster" } as const;
  for (const group of ["node", "kept"] as const) {
    expect(consequencesOf({ code: "fan-stopped", ...ABOUT, ...rule }, group)).toEqual(expected("fan-stopped", rule));
    const odd = { code: "constructor", ...ABOUT, severity: "fatal", fails: "region" };
    expect(consequencesOf(odd, group)).toEqual(expected("constructor", { severity: "warning" }));
  }
});

test("plain cell health fails for no further code, because watchdogs reboot on it", () => {
  expect(RULES.filter(([, { fails }]) => fails === "node").map(([code]) => code)).toEqual([
    ...["starting", "degraded", "down"].map((state) => `service-${state}`),
    ...["degraded", "down", "crash-looping"].map((state) => `instance-${state}`),
    "health-check-failing",
    "network-off",
    "agent-silent",
  ]);
});

test("plain cell health warns of a service's files under the scheduler's codes, and of none of its other findings", () => {
  const findings = [{ code: "files-forked", subject: "vps", text: "forked" }, { code: "rolling-out", text: "rolls" }];
  expect(nodeReport([], [{ ...fakeKept({}, findings), fileProblems: ["waits", "forked"] }])).toMatchObject({
    healthy: true,
    warnings: ["hello: waits", "hello: forked"],
    findings: [{ code: "files-awaited" }, { code: "files-forked", subject: "vps" }],
  });
});
