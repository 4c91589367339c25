import { expect, test } from "bun:test";
import type { CrashReport, ServiceLook } from "../../service/agent_api/mod.ts";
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

function lookOf(upMs: number, ...crashes: CrashReport[]): ServiceLook[] {
  return [{ service: "jobs", crashes, upMs, findings: [] }];
}

test("a new worker is watched until it crashes again, and is not called up", async () => {
  await using cluster = new FakeCluster();
  cluster.looks.push(
    lookOf(0),
    lookOf(0, CRASH),
    lookOf(0, { ...CRASH, count: 2, isRepeating: true, isUndecided: false }),
    lookOf(0, { ...CRASH, count: 3, isRepeating: true, isUndecided: false }),
  );
  await expect(cluster.deploy(cluster.service("jobs", "", NODE))).rejects.toThrow("jobs keeps crashing: it stays");
  const text = "jobs keeps crashing, 3 times since the deploy began. jobs@1: exited with code 1\n  no queue\n" +
    "Its log: cell logs jobs";
  expect(cluster.events.slice(-4)).toMatchObject([
    { kind: "up-on-node", isCrashing: true },
    { kind: "node-outcome", outcome: { findings: [{ code: "keeps-crashing", service: "jobs" }] } },
    { kind: "finding", code: "keeps-crashing", text },
    { kind: "step-ended" },
  ]);
});

test("a worker that recovers after two crashes does not fail the deploy", async () => {
  await using cluster = new FakeCluster();
  const twice = { ...CRASH, count: 2, isUndecided: false };
  cluster.looks.push(lookOf(0, { ...twice, isRepeating: true }), lookOf(5000, twice));
  await cluster.deploy(cluster.service("jobs", "", NODE));
});

test.each([["[cell.tcp]", {}], ["", { observe: 0 }]])(
  "a healthy deploy asks once: %p %p",
  async (settings, options) => {
    await using cluster = new FakeCluster();
    cluster.looks.push(lookOf(0), lookOf(0, CRASH), []);
    await cluster.deploy(cluster.service("jobs", settings, NODE), options);
    expect(cluster.looks).toHaveLength(2);
  },
);
