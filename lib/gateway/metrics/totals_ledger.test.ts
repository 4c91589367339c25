import { expect, test } from "bun:test";
import fc from "fast-check";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fakeReading, withoutBuckets } from "../../service/inspect/testing/fake_reading.ts";
import { LatencyHistogram } from "../../rpc/mod.ts";
import { fakeReport } from "../survey/testing/fake_node.ts";
import { BOUNDS_MICROS, FORGET_MS, TotalsLedger } from "./totals_ledger.ts";
import { readLedger, writeLedger } from "./ledger_file.ts";

const calls = (count: number, pid = 7) => fakeReading({ OK: { 15: count } }, { pid, cpuMs: count });

test("totals outlive an instance, and its last reading counts once", () => {
  const ledger = new TotalsLedger(0);
  ledger.enter(fakeReport([calls(100)]), [], 0);
  ledger.enter(fakeReport([calls(5, 8)]), [], 1000);
  expect(ledger.accounts).toMatchObject([{ service: "hello", calls: 105, cpuMs: 105 }]);
  ledger.enter(fakeReport([calls(6, 8)]), [{ ...calls(130), cpuMs: null }], 2000);
  ledger.enter(fakeReport([]), [], 3000);
  expect(ledger.accounts).toMatchObject([{ calls: 136, cpuMs: 106 }]);
  expect(ledger.accounts[0]!.outcomes["OK greet"]!.counts.slice(0, 4)).toEqual([0, 0, 136, 0]);
});

test("a call is in the first bucket whose bound is above its duration", () => {
  const nearBounds = fc.constantFrom(...BOUNDS_MICROS.flatMap((bound) => [bound - 0.01, bound + 0.01]));
  fc.assert(
    fc.property(fc.oneof(nearBounds, fc.double({ min: 0, max: 2e9, noNaN: true })), (micros) => {
      const histogram = new LatencyHistogram();
      histogram.record(micros);
      const ledger = new TotalsLedger(0);
      ledger.enter(fakeReport([fakeReading({ OK: { [histogram.durations().upperMicros[0]!]: 1 } })]), [], 0);
      const bucket = ledger.accounts[0]!.outcomes["OK greet"]!.counts.indexOf(1);
      expect(bucket).toBe(BOUNDS_MICROS.filter((bound) => bound <= micros).length);
    }),
    { numRuns: 300 },
  );
});

test("a released worker counts in calls and errors, and in no bucket", () => {
  const ledger = new TotalsLedger(0);
  ledger.enter(fakeReport([withoutBuckets(fakeReading({ OK: { 15: 9 }, INTERNAL: { 15: 1 } }))]), [], 0);
  expect(ledger.accounts).toEqual([{ service: "hello", calls: 10, errors: 1, cpuMs: 0, restarts: 0, outcomes: {} }]);
});

test("restarts do not fall when an instance goes, and are not counted again when the agent comes back", () => {
  const ledger = new TotalsLedger(0);
  const second = fakeReading({}, { instance: "hello@2", pid: 8 });
  ledger.enter(fakeReport([calls(0), second], { restarts: 2 }), [], 0);
  ledger.enter({ ...fakeReport([calls(0)]), services: [], instances: [] }, [], 1000);
  ledger.enter(fakeReport([calls(0)], { restarts: 3 }), [], 2000);
  expect(ledger.accounts[0]!.restarts).toBe(5);
});

test("a service that is gone loses its series after an hour", () => {
  const ledger = new TotalsLedger(0);
  ledger.enter(fakeReport([calls(1)]), [], 0);
  ledger.enter(fakeReport([]), [], FORGET_MS);
  expect(ledger.accounts.length).toBe(1);
  ledger.enter(fakeReport([]), [], FORGET_MS + 1);
  expect(ledger.accounts).toEqual([]);
});

test("the file carries the totals to the next gateway, and a damaged one begins them again", () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-ledger-"));
  try {
    const path = join(folder, "totals.json");
    const ledger = readLedger(path, 0);
    ledger.enter(fakeReport([calls(10, 8)]), [calls(100)], 0);
    writeLedger(path, ledger);
    const next = readLedger(path, 0);
    next.enter(fakeReport([calls(12, 8)]), [], 0);
    expect(next.accounts[0]!.calls).toBe(112);
    const text = readFileSync(path, "utf8");
    for (const damaged of ["", "null", "[]", text.slice(0, 200), text.replace("110", "911")]) {
      writeFileSync(path, damaged);
      expect(readLedger(path, 0).accounts).toEqual([]);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});
