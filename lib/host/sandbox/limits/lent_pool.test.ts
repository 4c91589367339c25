import { expect, test } from "bun:test";
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { GIB, MIB } from "../../../base/mod.ts";
import { LentPool } from "./lent_pool.ts";

const LIMITS = { pool: "lent-7a", memoryBytes: 256 * MIB, cpuShare: 0.5, diskBytes: 1 * GIB };

class FakeProcesses {
  bytes = 20 * MIB;
  usedMs = 0;
  threadCount = 8;
  state = "SIGCONT";
  roughBytes = (): number[] => [this.bytes];
  cpuMs = (): number => this.usedMs;
  threads = (): number => this.threadCount;
  signal = (signal: string): void => void (this.state = signal);
  kill = (): void => this.signal("SIGKILL");
}

function watchedPool(): { pool: LentPool; one: FakeProcesses; other: FakeProcesses } {
  const parts = { pool: new LentPool(LIMITS, []), one: new FakeProcesses(), other: new FakeProcesses() };
  parts.pool.add("one@1", parts.one);
  parts.pool.add("other@1", parts.other);
  parts.pool.poll(0);
  return parts;
}

test("the largest instance is killed when the instances exceed the memory together", () => {
  const { pool, one, other } = watchedPool();
  one.bytes = 90 * MIB;
  other.bytes = 110 * MIB;
  pool.poll(100);
  expect([one.state, other.state]).toEqual(["SIGCONT", "SIGKILL"]);
  expect(pool.end("other@1")).toContain("256 MiB are lent");
});

test("all instances pause until the pool has made up for its CPU time", () => {
  const { pool, one, other } = watchedPool();
  one.usedMs = 1000;
  pool.poll(500);
  expect([one.state, other.state]).toEqual(["SIGSTOP", "SIGSTOP"]);
  pool.poll(1000);
  expect([one.state, other.state]).toEqual(["SIGCONT", "SIGCONT"]);
});

test("an instance that computes while it is paused, or has too many threads, is killed", () => {
  const { pool, one, other } = watchedPool();
  one.usedMs = 1000;
  pool.poll(500);
  one.usedMs = 1600;
  other.threadCount = 10_000;
  pool.poll(1100);
  expect(pool.end("one@1")).toContain("while paused");
  expect(pool.end("other@1")).toContain("threads");
});

test("no instance starts beyond those that the memory has room for", () => {
  expect(() => watchedPool().pool.assertRoom()).toThrow("room for 2 instances");
});

test("with controllers, the instances share one control group with the pool's limits", () => {
  using parent = mkdtempDisposableSync(join(tmpdir(), "cell-pool-"));
  const pool = new LentPool(LIMITS, ["memory", "cpu", "pids"]);
  const folder = pool.group(parent.path);
  expect(pool.group(parent.path)).toBe(folder);
  const [memory, cpu, pids] = ["memory", "cpu", "pids"].map((name) => readFileSync(`${folder}/${name}.max`, "utf8"));
  expect([memory, cpu]).toEqual([String(256 * MIB), "50000 100000"]);
  expect(Number(pids)).toBeGreaterThan(0);
});
