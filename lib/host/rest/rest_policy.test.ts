import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { mayAgentRest, RestPolicy } from "./rest_policy.ts";

const CASES: [what: string, phases: [seconds: number, cpuMsPerSecond: number][], steps: string][] = [
  ["an idle process rests ever less often", [[910, 10]], "rest@10 rest@30 rest@70 rest@150 rest@310 rest@610 rest@910"],
  ["a busy second ends a rest for a whole window", [[14, 10], [1, 300], [20, 10]], "rest@10 work@15 rest@35"],
  [
    "a burst that leaves its window idle delays no rest",
    [[49, 10], [1, 300], [20, 10]],
    "rest@10 rest@30 work@50 rest@70",
  ],
  ["no rest begins right after a burst", [[67, 10], [1, 300], [12, 10]], "rest@10 rest@30 work@68 rest@78"],
  ["a garbage collection does not end a rest", [[14, 10], [1, 150], [15, 10]], "rest@10 rest@30"],
  ["a fifth of a core ends a long rest early", [[80, 10], [8, 200]], "rest@10 rest@30 rest@70 work@85"],
  ["moderate load ends a rest after a window", [[10, 10], [40, 80]], "rest@10 work@30 work@50"],
];

test.each(CASES)("%s", (_, phases, expected) => {
  const policy = new RestPolicy({ atMs: 0, cpuMs: 0 });
  let cpuMs = 0;
  const steps = phases.flatMap(([seconds, usedMs]) => Array<number>(seconds).fill(usedMs)).flatMap((usedMs, index) => {
    const step = policy.next({ atMs: (index + 1) * SECOND, cpuMs: cpuMs += usedMs });
    return step === undefined ? [] : `${step}@${index + 1}`;
  });
  expect(steps.join(" ")).toBe(expected);
});

test("a few busy milliseconds between two close samples are no load", () => {
  expect(new RestPolicy({ atMs: 990, cpuMs: 0 }).next({ atMs: 1000, cpuMs: 8 })).toBeUndefined();
});

test.each([[0, 0, true], [9, 9, true], [10, 10, false], [3, 30, true]])(
  "with %d of %d members live, an agent may rest: %p",
  (live, length, mayRest) => {
    expect(mayAgentRest(Array.from({ length }, (_, index) => ({ isLive: index < live })))).toBe(mayRest);
  },
);
