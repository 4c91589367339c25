import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../../base/mod.ts";
import { soakSize } from "../../../base/testing/mod.ts";
import { forEachSeed } from "../../../base/sim/mod.ts";
import { LEASE_MS } from "./tenure.ts";
import type { Contender, Mistake } from "./testing/contender.ts";
import { Contest } from "./testing/contest.ts";

const PARTITIONS = soakSize(200, 10_000);
const PARTITIONS_PER_SEED = 20;

function play(seed: number, mistake?: Mistake): Contest {
  const contest = new Contest(seed, mistake);
  for (let count = 0; count < PARTITIONS_PER_SEED; count++) contest.playPartition();
  contest.settle();
  return contest;
}

/** A cluster with true clocks, whose first node runs the worker. */
function calmContest(seed: number): { contest: Contest; ann: Contender; bob: Contender } {
  const contest = new Contest(seed, undefined, 0);
  const [ann, bob] = contest.contenders as [Contender, Contender];
  contest.choose(ann);
  contest.group.runUntil("a worker", () => ann.hasWorker, MINUTE);
  return { contest, ann, bob };
}

test(`never two workers in ${PARTITIONS} partitions`, () => {
  let [partitions, takeovers] = [0, 0];
  forEachSeed(
    { file: "lib/cluster/fleet/exactly_one/partitions", test: "never two", count: PARTITIONS / PARTITIONS_PER_SEED },
    (seed) => {
      takeovers += play(seed).takeovers;
      partitions += PARTITIONS_PER_SEED;
    },
  );
  if (PARTITIONS > 200) console.log(`${partitions} partitions, ${takeovers} takeovers, never two workers`);
  expect(takeovers).toBeGreaterThan(partitions / 10);
}, 30 * MINUTE);

test.each<Mistake>([
  "worker waits for its agent",
  "permit lasts the whole lease",
  "lease is given back before the worker ends",
])("the partitions find this mistake: the %s", (mistake) => {
  expect(() => {
    for (let seed = 1; seed <= 30; seed++) play(seed, mistake);
  }).toThrow("two workers");
}, 5 * MINUTE);

test.each([1, 2, 3, 4])("a lost machine is replaced after the lease, an election and a start: seed %d", (seed) => {
  const { contest, ann, bob } = calmContest(seed);
  contest.powerOff(ann);
  contest.choose(bob);
  contest.group.runUntil("a worker on bob", () => bob.hasWorker, LEASE_MS + 5 * SECOND);
  expect(contest.takeovers).toBe(1);
});

test("a move waits for the drain, and not for the lease", () => {
  const { contest, ann, bob } = calmContest(1);
  contest.choose(bob);
  ann.killWorker();
  contest.group.runUntil("a worker on bob", () => bob.hasWorker, 4 * SECOND);
  expect(contest.takeovers).toBe(1);
});

test("without a majority the worker ends and nothing takes over, until the majority is back", () => {
  const { contest, ann, bob } = calmContest(1);
  for (const contender of contest.contenders) contest.part([contender]);
  contest.choose(ann, bob);
  contest.group.run(LEASE_MS);
  for (let second = 0; second < 60; second++) {
    expect(contest.running).toBeUndefined();
    contest.group.run(SECOND);
  }
  contest.settle();
});

test("the worker lives through four silent seconds of the store, and through a new agent", () => {
  const { contest, ann } = calmContest(1);
  const isInterrupted = (durationMs: number): boolean => {
    const endsAt = contest.timeline.now + durationMs;
    while (contest.timeline.now < endsAt && ann.hasWorker) contest.timeline.step();
    return !ann.hasWorker;
  };
  contest.part([ann]);
  expect(isInterrupted(4 * SECOND)).toBe(false);
  contest.heal();
  expect(isInterrupted(MINUTE)).toBe(false);
  ann.killAgent();
  expect(isInterrupted(3 * SECOND)).toBe(false);
  ann.startAgent();
  expect(isInterrupted(MINUTE)).toBe(false);
});
