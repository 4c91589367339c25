import { expect, test } from "bun:test";
import { MS, SECOND, succeeds } from "../../base/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { DEFAULTS } from "./options.ts";
import { DIGEST_MACHINE } from "./testing/digest_state_machine.ts";
import { SimulatedGroup } from "./testing/simulated_group.ts";

const READ_MS = 10 * MS;
const FAULTS = 12;

/** Leaders that read all the time, on true clocks. Throws if `unledSinceMs` precedes a read of an earlier term. */
class ReadingLeaders {
  readonly group: SimulatedGroup;
  /** By term: when the last confirmed read began, and its leader's `unledSinceMs`. */
  readonly #readAtMs = new Map<number, number>();
  readonly #unledSinceMs = new Map<number, number>();

  constructor(seed: number, machines: readonly string[]) {
    this.group = new SimulatedGroup(DIGEST_MACHINE, { seed, machines, founders: machines.length });
  }

  run(durationMs: number): void {
    const { group, group: { timeline } } = this;
    for (const endMs = timeline.now + durationMs; timeline.now < endMs; group.run(READ_MS)) {
      for (const member of group.up.filter(({ raft }) => raft.isLeader)) {
        const { term, unledSinceMs } = member.raft;
        const { now } = timeline;
        this.#unledSinceMs.set(term, unledSinceMs!);
        member.read((machine) => machine && this.#readAtMs.set(term, Math.max(now, this.#readAtMs.get(term) ?? 0)));
      }
    }
    for (const [term, sinceMs] of this.#unledSinceMs) {
      for (const [earlier, atMs] of this.#readAtMs) {
        if (earlier < term && atMs > sinceMs) throw new Error(`a read of term ${earlier} is later\n${group.trace}`);
      }
    }
  }
}

function strike(group: SimulatedGroup): void {
  const { chance, network, ids, leader } = group;
  const victim = (chance.withProbability(0.7) ? leader?.id : undefined) ?? chance.pick(ids);
  const others = ids.filter((id) => id !== victim);
  chance.pick([
    () => group.crash(victim),
    () => (group.crash(victim), group.start(victim)),
    () => others.forEach((id) => network.cut(victim, id)),
    () => others.forEach((id) => network.cut(id, victim)),
    () => network.cut(victim, chance.pick(others)),
    () => network.machine(victim)!.stall(chance.next() * 2 * SECOND),
    () => succeeds(() => leader?.raft.transferLeadership(chance.pick(ids), group.timeline.now)),
  ])();
}

test("whatever fails, no read that an earlier leader has confirmed began after unledSinceMs", () => {
  forEachSeed({ file: import.meta.path, test: "whatever fails", count: seedCount(10, 200, 2000) }, (seed) => {
    const leaders = new ReadingLeaders(seed, ["a", "b", "c", "d", "e"].slice(0, seed % 3 === 0 ? 5 : 3));
    const { group, group: { chance } } = leaders;
    for (let count = 0; count < FAULTS; count++) {
      leaders.run(chance.next() * 2 * SECOND);
      if (chance.withProbability(0.6)) group.calm();
      else strike(group);
      strike(group);
    }
    leaders.run(2 * SECOND);
  });
}, SOAK_LIMIT_MS);

test.each([["dies", DEFAULTS.electionTimeoutMs], ["hands over", 0]])(
  "after a leader that %s, %d ms are proven",
  (how, provenMs) => {
    const leaders = new ReadingLeaders(1, ["a", "b", "c"]);
    const { group, group: { timeline } } = leaders;
    leaders.run(3 * SECOND);
    const old = group.leader!;
    if (how === "dies") group.crash(old.id);
    else old.raft.transferLeadership(group.ids.find((id) => id !== old.id)!, timeline.now);
    group.runUntil("a new leader", () => (group.leader ?? old) !== old, 5 * SECOND);
    expect(timeline.now - group.leader!.raft.unledSinceMs!).toBeCloseTo(provenMs);
  },
);

test("the vote of the last leader proves no silence", () => {
  const leaders = new ReadingLeaders(1, ["a", "b", "c"]);
  const { group, group: { timeline, network } } = leaders;
  leaders.run(3 * SECOND);
  const old = group.leader!;
  const [next, third] = group.ids.filter((id) => id !== old.id) as [string, string];
  group.crash(third);
  network.cut(old.id, next);
  group.runUntil("a resignation", () => !old.raft.isLeader, 5 * SECOND);
  network.restoreLink(old.id, next);
  group.runUntil("a new leader", () => group.leader !== undefined, 5 * SECOND);
  expect(group.leader!.raft.unledSinceMs).toBeCloseTo(timeline.now);
});
