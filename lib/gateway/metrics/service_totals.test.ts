import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fakeReading, withoutBuckets } from "../../service/inspect/testing/fake_reading.ts";
import { LatencyHistogram } from "../../rpc/mod.ts";
import { fakeReport } from "../poller/testing/fake_node.ts";
import { BOUNDS_MICROS, FORGET_MS, ServiceTotals } from "./service_totals.ts";
import { readTotals, writeTotals } from "./totals_file.ts";

const calls = (count: number, pid = 7) => fakeReading({ OK: { 15: count } }, { pid, cpuMs: count });

test("totals outlive an instance, and its last reading counts once", () => {
  const totals = new ServiceTotals(0);
  totals.enter(fakeReport([calls(100)]), [], 0);
  totals.enter(fakeReport([calls(5, 8)]), [], 1000);
  expect(totals.accounts).toMatchObject([{ service: "hello", calls: 105, cpuMs: 105 }]);
  totals.enter(fakeReport([calls(6, 8)]), [{ ...calls(130), cpuMs: null }], 2000);
  totals.enter(fakeReport([]), [], 3000);
  expect(totals.accounts).toMatchObject([{ calls: 136, cpuMs: 106 }]);
  expect(totals.accounts[0]!.outcomes["OK greet"]!.counts.slice(0, 4)).toEqual([0, 0, 136, 0]);
});

test("a call is in the first bucket whose bound is above its duration", async () => {
  const nearBounds = fc.constantFrom(...BOUNDS_MICROS.flatMap((bound) => [bound - 0.01, bound + 0.01]));
  await fc.assert(
    fc.property(fc.oneof(nearBounds, fc.double({ min: 0, max: 2e9, noNaN: true })), (micros) => {
      const histogram = new LatencyHistogram();
      histogram.record(micros);
      const totals = new ServiceTotals(0);
      totals.enter(fakeReport([fakeReading({ OK: { [histogram.durations().upperMicros[0]!]: 1 } })]), [], 0);
      const bucket = totals.accounts[0]!.outcomes["OK greet"]!.counts.indexOf(1);
      expect(bucket).toBe(BOUNDS_MICROS.filter((bound) => bound <= micros).length);
    }),
    { numRuns: 300 },
  );
});

test("a worker of 5e40779 counts in calls and errors, and in no bucket", () => {
  const totals = new ServiceTotals(0);
  totals.enter(fakeReport([withoutBuckets(fakeReading({ OK: { 15: 9 }, INTERNAL: { 15: 1 } }))]), [], 0);
  expect(totals.accounts).toEqual([{ service: "hello", calls: 10, errors: 1, cpuMs: 0, restarts: 0, outcomes: {} }]);
});

test("restarts do not fall when an instance goes, and are not counted again when the agent comes back", () => {
  const totals = new ServiceTotals(0);
  const second = fakeReading({}, { instance: "hello@2", pid: 8 });
  totals.enter(fakeReport([calls(0), second], { restarts: 2 }), [], 0);
  totals.enter({ ...fakeReport([calls(0)]), services: [], instances: [] }, [], 1000);
  totals.enter(fakeReport([calls(0)], { restarts: 3 }), [], 2000);
  expect(totals.accounts[0]!.restarts).toBe(5);
});

test("a service that is gone loses its series after an hour", () => {
  const totals = new ServiceTotals(0);
  totals.enter(fakeReport([calls(1)]), [], 0);
  totals.enter(fakeReport([]), [], FORGET_MS);
  expect(totals.accounts.length).toBe(1);
  totals.enter(fakeReport([]), [], FORGET_MS + 1);
  expect(totals.accounts).toEqual([]);
});

test("the file carries the totals to the next gateway, and a damaged one begins them again", () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-ledger-"));
  try {
    const path = join(folder, "totals.json");
    const totals = readTotals(path, 0);
    totals.enter(fakeReport([calls(10, 8)]), [calls(100)], 0);
    writeTotals(path, totals);
    const next = readTotals(path, 0);
    next.enter(fakeReport([calls(12, 8)]), [], 0);
    expect(next.accounts[0]!.calls).toBe(112);
    const text = readFileSync(path, "utf8");
    for (const damaged of ["", "null", "[]", text.slice(0, 200), text.replace("110", "911")]) {
      writeFileSync(path, damaged);
      expect(readTotals(path, 0).accounts).toEqual([]);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});
