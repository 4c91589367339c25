import { expect, test } from "bun:test";
import type { CrashReport, ServiceReport } from "../../service/agent_api/mod.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";

const CRASH: CrashReport = {
  instance: "jobs@1",
  count: 1,
  reason: "exited with code 1",
  lines: ["no queue"],
  isRepeating: false,
  isUndecided: true,
};
const NODE = { kind: "node" } as const;

function reportOf(upMs: number, ...crashes: CrashReport[]): ServiceReport[] {
  return [{ service: "jobs", crashes, upMs, findings: [] }];
}

test("a new worker is watched until it crashes again, and is not called up", async () => {
  await using cluster = new FakeCluster();
  cluster.reports.push(
    reportOf(0),
    reportOf(0, CRASH),
    reportOf(0, { ...CRASH, count: 2, isRepeating: true, isUndecided: false }),
    reportOf(0, { ...CRASH, count: 3, isRepeating: true, isUndecided: false }),
  );
  await expect(cluster.deploy(cluster.service("jobs", "", NODE))).rejects.toThrow("jobs keeps crashing: it stays");
  const text = "jobs keeps crashing, 3 times since the deploy began. jobs@1: exited with code 1\n  no queue\n" +
    "Its log: cell logs jobs";
  expect(cluster.events.slice(-4)).toMatchObject([
    { kind: "outcome", outcome: { findings: [{ code: "keeps-crashing", service: "jobs" }] } },
    { kind: "up", isCrashing: true },
    { kind: "finding", code: "keeps-crashing", text },
    { kind: "step-ended" },
  ]);
});

test("a worker that recovers after two crashes does not fail the deploy", async () => {
  await using cluster = new FakeCluster();
  const twice = { ...CRASH, count: 2, isUndecided: false };
  cluster.reports.push(reportOf(0, { ...twice, isRepeating: true }), reportOf(5000, twice));
  await cluster.deploy(cluster.service("jobs", "", NODE));
});

test.each([["[cell.tcp]", {}], ["", { observe: 0 }]])(
  "a healthy deploy asks once: %p %p",
  async (settings, options) => {
    await using cluster = new FakeCluster();
    cluster.reports.push(reportOf(0), reportOf(0, CRASH), []);
    await cluster.deploy(cluster.service("jobs", settings, NODE), options);
    expect(cluster.reports).toHaveLength(2);
  },
);
