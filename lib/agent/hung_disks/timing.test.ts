import { expect, test } from "bun:test";
import { HUNG_MS, mustReplace } from "./timing.ts";

test.each(
  [
    ["a blocked agent gives way within a second", "ordinary", 600, 900, true],
    ["a busy agent whose disk has only just been asked stays", "ordinary", 150, 3000, false],
    ["a running agent waits for a sleeping drive", "ordinary", 8000, 0, false],
    ["a running agent gives way when its disk hangs", "ordinary", HUNG_MS, 0, true],
    ["a slow disk may block the agent while it spins up", "slow", 8000, 8000, false],
    ["a slow disk may not block the agent for good", "slow", HUNG_MS, HUNG_MS, true],
    ["a disk that is avoided does not replace a running agent", "avoided", HUNG_MS, 900, false],
    ["an agent that has touched an avoided disk gives way", "avoided", HUNG_MS, 5000, true],
  ] as const,
)("%s", (_name, kind, silentMs, stalledMs, isReplaced) => {
  expect(mustReplace({ kind, silentMs }, stalledMs)).toBe(isReplaced);
});
