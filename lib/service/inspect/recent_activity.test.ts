import { expect, test } from "bun:test";
import { figuresOf, RecentActivity, type ServiceProcess, withRecentFigures } from "./mod.ts";
import { fakeReading } from "./testing/fake_reading.ts";

test("figures are those of the last five seconds, not of a process's life", () => {
  const work = new RecentActivity();
  work.add([fakeReading({ OK: { 15: 1e6 } })], 0);
  expect(work.last()).toEqual([]);
  for (let second = 1; second <= 20; second++) {
    const calls = { OK: { 15: 1e6 + 70 * second, 4095: 20 * second }, INTERNAL: { 63: 10 * second } };
    work.add([fakeReading(calls, { cpuMs: 250 * second })], second * 1000);
  }
  expect(figuresOf(work.last()))
    .toEqual({ callsPerSecond: 100, errorsPerSecond: 10, p50Micros: 15, p99Micros: 4095, cpuShare: 0.25 });
  expect(work.last().length).toBe(5);
});

test("percentiles of two instances come from their added buckets", () => {
  const work = new RecentActivity();
  work.add([], 0);
  const young = { uptimeMs: 500 };
  work.add([
    fakeReading({ OK: { 15: 995 } }, young),
    fakeReading({ OK: { 8191: 5 } }, { ...young, instance: "hello@2", pid: 8 }),
  ], 1000);
  expect(figuresOf(work.last())).toMatchObject({ callsPerSecond: 1000, p99Micros: 15 });
});

test("a process in another's place, or one that began again under its pid, has counters of its own", () => {
  for (const pid of [7, 8]) {
    const work = new RecentActivity();
    work.add([fakeReading({ OK: { 15: 500 } })], 0);
    work.add([fakeReading({ OK: { 15: 3 } }, { pid, uptimeMs: 200 })], 1000);
    expect(figuresOf(work.last()).callsPerSecond).toBe(3);
  }
});

test("a process that does not answer loses no calls, and its past is not taken for recent work", () => {
  const silent = { ...fakeReading({}), counters: null };
  const work = new RecentActivity();
  work.add([silent], 0);
  work.add([fakeReading({ OK: { 15: 1e6 } })], 1000);
  work.add([silent], 2000);
  work.add([fakeReading({ OK: { 15: 1e6 + 40 } })], 4000);
  expect(figuresOf(work.last()).callsPerSecond).toBe(10);
});

test("a process gets the rates and percentiles of its recent work", () => {
  const process = { instance: "hello@1", pid: 7, callsPerSecond: 1, p50Micros: 9, p99Micros: 99 } as ServiceProcess;
  const work = new RecentActivity();
  for (const second of [0, 1]) work.add([fakeReading({ OK: { 15: 20 * second } })], second * 1000);
  expect(withRecentFigures([process], work.last())[0]).toMatchObject({
    callsPerSecond: 20,
    p50Micros: 15,
    p99Micros: 15,
  });
});
