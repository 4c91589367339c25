import { expect, test } from "bun:test";
import { type CoreHost, CoreSharing, HANDOVERS_MIN, STAY_FACTOR } from "./cpu_core_sharing.ts";

/** Yields and moves take the time that the test says. */
class Core implements CoreHost {
  nowMs = 1000;
  yieldMs = 0.005;
  moveMs = 0.05;
  draw = 0;
  canLeave = true;
  isOtherIdle = true;
  tries = 0;
  readonly sharing = new CoreSharing(this);

  now(): number {
    return this.nowMs;
  }
  yield(): void {
    this.nowMs += this.yieldMs;
  }
  hasIdleCore(): boolean {
    return this.isOtherIdle;
  }
  leaveCore(): boolean {
    this.tries++;
    this.nowMs += this.moveMs;
    return this.canLeave;
  }
  random(): number {
    return this.draw;
  }
  yieldCoreFor(durationMs: number, pauseMs = 0): void {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; this.nowMs += pauseMs) this.sharing.yieldCore();
  }
  yieldsUntilTry(): number {
    let yields = 0;
    for (; this.tries === 0; yields++) this.sharing.yieldCore();
    return yields;
  }
}

test("a process that takes turns with another one leaves its core, at a moment of its own", () => {
  expect(new Core().yieldsUntilTry()).toBe(HANDOVERS_MIN);
  expect(Object.assign(new Core(), { draw: 0.9 }).yieldsUntilTry()).toBeGreaterThan(3 * HANDOVERS_MIN);
});

for (
  const [situation, yieldMs, pauseMs] of [
    ["has its core to itself", 0.0004, 0],
    ["shares its core with work that never waits", 3, 0],
    ["is interrupted now and then", 0.005, 0.5],
  ] as const
) {
  test(`a process that ${situation} stays`, () => {
    const core = Object.assign(new Core(), { yieldMs });
    core.yieldCoreFor(100, pauseMs);
    expect(core.tries).toBe(0);
  });
}

test("a process takes turns for as long as no core is idle", () => {
  const core = Object.assign(new Core(), { isOtherIdle: false });
  core.yieldCoreFor(100);
  expect([core.tries, core.sharing.isShared]).toEqual([0, true]);
  core.isOtherIdle = true;
  core.yieldCoreFor(3);
  expect(core.tries).toBeGreaterThan(0);
});

test("moves to busy cores take a bounded share of the time", () => {
  const core = Object.assign(new Core(), { moveMs: 3 });
  core.yieldCoreFor(1000);
  expect(core.tries).toBeGreaterThan(1);
  expect(core.tries * core.moveMs).toBeLessThanOrEqual(1000 / STAY_FACTOR + core.moveMs);
});

test("a process that may not move seldom tries again", () => {
  const core = Object.assign(new Core(), { canLeave: false });
  core.yieldCoreFor(500);
  expect(core.tries).toBe(1);
});
