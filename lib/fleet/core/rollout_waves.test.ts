import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { RolloutWaves, SILENCE_MS_MAX, silenceMsAt } from "./rollout_waves.ts";

test("a roll-out waits longer for a far node's report, and as long as ever for a near one's", () => {
  const waves = new RolloutWaves((node) => silenceMsAt(node === "far" ? 20 * SECOND : undefined));
  const silentAt = (nowMs: number): string[] => {
    waves.follow("v2", ["near", "far"], () => "unheard", nowMs, 2);
    return [...waves.silent];
  };
  expect(silentAt(0)).toEqual([]);
  expect(silentAt(SILENCE_MS_MAX)).toEqual(["near"]);
  expect(waves.nextAtMs).toBe(300 * SECOND);
  expect(silentAt(300 * SECOND)).toEqual(["near", "far"]);
});
