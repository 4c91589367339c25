import { expect, spyOn, test } from "bun:test";
import type { DatabaseImage } from "./database_image.ts";
import type { FileAccess } from "./file_access.ts";
import { RehashControl } from "./rehash_control.ts";

test("a reader waits for the end of a burst of commits, but only once for an endless one", () => {
  let nowMs = 0;
  let burstEndMs = 50;
  using _clock = spyOn(performance, "now").mockImplementation(() => nowMs);
  const file = { drain: (): void => void (file.journalWrittenAtMs = Math.min(nowMs, burstEndMs)) } as FileAccess;
  const control = new RehashControl(file);
  const wait = (): number => {
    for (const _ of control.awaitBurstEnd()) nowMs++;
    return nowMs;
  };
  control.onAttempt({ hashedBytes: 0, knownBytes: 0, size: 0 } as DatabaseImage, false);
  expect(wait()).toBe(54);
  burstEndMs = Infinity;
  expect([wait(), wait(), control.stuckMs]).toEqual([200, 200, 0]);
});
