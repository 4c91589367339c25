import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import type { InstanceLoad } from "../../service/agent_api/mod.ts";
import { WorkerSamples } from "./worker_samples.ts";

const PID = 100;
const LOAD = { cpuShare: 0.5, inFlight: 0, callsPerSecond: 0, memoryBytes: 1 } as InstanceLoad;

test.each([0.5, 1, 5])("heartbeats every %p s replace a worker's samples only after 5 s without one", (seconds) => {
  const workers = new WorkerSamples();
  workers.register(PID, { sampling: { metric: "backlog" }, release: 1, idleMemoryBytes: undefined });
  const samples = Array.from({ length: 12 }, () => workers.standIn(PID, LOAD, seconds * SECOND));
  expect(samples.findIndex((sample) => sample !== undefined) * seconds).toBe(5);
});
