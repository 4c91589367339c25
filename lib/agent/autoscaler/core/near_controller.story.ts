import { expect, test } from "bun:test";
import { NearCluster } from "./testing/near_cluster.ts";

test("a caller that keeps calling a far instance gets a replica on the nearest node that may run one", () => {
  const cluster = new NearCluster();
  cluster.facts = { tokyo: { isAllowed: false } };
  expect(cluster.run(16, { tokyo: 40 })).toEqual(["fsn", "osaka"]);
  expect(cluster.causeOn("osaka")).toEqual({ node: "tokyo", rate: 40, from: "fsn", beforeMs: 240, afterMs: 4 });
  expect(cluster.run(600, { tokyo: 40 })).toEqual(["fsn", "osaka"]);
  expect(cluster.instancesMax).toBe(2);
});

test("the replica ends when its calls have ended for idle_after, and no instance takes its place", () => {
  const cluster = new NearCluster();
  cluster.run(30, { tokyo: 40 });
  expect(cluster.run(58, { ams: 40 })).toEqual(["fsn", "tokyo"]);
  expect(cluster.run(10, { ams: 40 })).toEqual(["fsn"]);
  cluster.instancesMax = 0;
  cluster.run(300, { ams: 40 });
  expect(cluster.instancesMax).toBe(1);
});

test("a single call keeps a replica for another idle_after", () => {
  const cluster = new NearCluster();
  cluster.run(30, { tokyo: 40 });
  for (let round = 0; round < 5; round++) {
    cluster.run(50);
    expect(cluster.run(2, { tokyo: 0.5 })).toEqual(["fsn", "tokyo"]);
  }
});

test("one call, a burst, a slow monitor and a near caller start nothing", () => {
  const cluster = new NearCluster();
  cluster.run(2, { tokyo: 0.5 });
  cluster.run(60);
  cluster.run(2, { tokyo: 5000 });
  cluster.run(60);
  for (let poll = 0; poll < 50; poll++) {
    cluster.run(2, { nyc: 0.5 });
    cluster.run(4);
  }
  cluster.run(600, { ams: 1000 });
  expect(cluster.instancesMax).toBe(1);
});

test("the one free place goes where calls times milliseconds are the most, and moves with them", () => {
  const cluster = new NearCluster({ max: 2 });
  expect(cluster.run(30, { tokyo: 10, nyc: 100 })).toEqual(["fsn", "nyc"]);
  expect(cluster.run(300, { tokyo: 100, nyc: 10 })).toEqual(["fsn", "tokyo"]);
  expect(cluster.instancesMax).toBe(2);
});

test("two far callers near each other share a replica", () => {
  const cluster = new NearCluster();
  expect(cluster.run(600, { tokyo: 50, osaka: 10 })).toEqual(["fsn", "tokyo"]);
  expect(cluster.instancesMax).toBe(2);
});

test("a coordinate that shakes around near starts nothing, and one that has really moved does", () => {
  const cluster = new NearCluster();
  for (let round = 0; round < 10; round++) {
    cluster.places.ams = round % 2 === 0 ? 19 : 23;
    cluster.run(60, { ams: 40 });
  }
  expect(cluster.instancesMax).toBe(1);
  cluster.places.ams = 40;
  expect(cluster.run(20, { ams: 40 })).toEqual(["fsn", "ams"]);
});

test("a coordinate that drifts moves no replica", () => {
  const cluster = new NearCluster({ max: 2 });
  const rates = { tokyo: 20, osaka: 10, nyc: 50 };
  const settled = cluster.run(400, rates);
  cluster.places.nyc = 100;
  cluster.places.tokyo = 210;
  expect(cluster.run(600, rates)).toEqual(settled);
});

test("nothing starts while an instance has no coordinate, and a replica that has calls stays", () => {
  const cluster = new NearCluster();
  cluster.run(30, { tokyo: 40 });
  cluster.places.fsn = undefined;
  expect(cluster.run(300, { tokyo: 40, nyc: 40 })).toEqual(["fsn", "tokyo"]);
});

test("a node without memory is passed over, and one that may no longer run the service hands its replica on", () => {
  const cluster = new NearCluster();
  cluster.facts = { tokyo: { hasRoom: false } };
  expect(cluster.run(30, { tokyo: 40 })).toEqual(["fsn", "osaka"]);
  cluster.facts.osaka = { isAllowed: false };
  expect(cluster.run(30, { tokyo: 40 })).toEqual(["fsn", "sfo"]);
});

test("a near replica counts for the load, and takes the place of an instance for the load at the maximum", () => {
  const cluster = new NearCluster({ targets: { rps: 100 } });
  expect(cluster.run(600, { fsn: 90, tokyo: 90 })).toEqual(["fsn", "tokyo"]);
  const full = new NearCluster({ targets: { rps: 100 } });
  full.facts = { tokyo: { isAllowed: false } };
  expect(full.run(120, { fsn: 1000 })).not.toContain("osaka");
  const instances = full.run(60, { fsn: 1000, tokyo: 10 });
  expect([instances.length, instances.at(-1), full.instancesMax]).toEqual([3, "osaka", 3]);
});

test("a claim waits while replicas that have yet to end fill the maximum", () => {
  const cluster = new NearCluster();
  cluster.facts = { tokyo: { isFull: true } };
  expect(cluster.run(60, { tokyo: 40 })).toEqual(["fsn"]);
  cluster.facts = {};
  expect(cluster.run(2, { tokyo: 40 })).toEqual(["fsn", "tokyo"]);
});

test("the near replica of a drained node is not replaced where it helps no caller", () => {
  const cluster = new NearCluster();
  cluster.facts = Object.fromEntries(["ams", "nyc", "sfo", "osaka"].map((city) => [city, { isAllowed: false }]));
  expect(cluster.run(30, { tokyo: 40 })).toEqual(["fsn", "tokyo"]);
  cluster.drained = "tokyo";
  expect(cluster.run(10, { tokyo: 40 })).toEqual(["fsn"]);
});
