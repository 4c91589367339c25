import { expect, test } from "bun:test";
import { soakSize } from "../../base/testing/mod.ts";
import { Random } from "../../base/sim/mod.ts";
import { draftDemotion, type RootList, type Statement } from "./mod.ts";
import type { Demotion } from "./statement_types.ts";
import { contentOf, demotion, forged, grant, listOf, tell, vote } from "./testing/statements.ts";

const SEEDS = soakSize(300, 20_000);
const NODES = 5;
const STEPS = 40;

type Pick = <T>(items: readonly T[]) => T;

function pickerOf(seed: number): Pick {
  const chance = new Random(seed);
  return (items) => chance.pick(items);
}

/** A change that an authority can make by what `list` knows. */
function changeOf(list: RootList, pick: Pick, name: string, mayVote: boolean): Statement[] {
  if (list.authorities().length === 0) return [];
  const signer = pick(list.authorities());
  const target = pick(list.authorities());
  if (pick([true, false]) || signer === target) return [grant(signer, name)];
  if (!list.isAbove(signer, target) && !mayVote) return [];
  const draft = draftDemotion(list, { signer, target, members: new Set(), atMs: 0 });
  return [draft === undefined ? vote(signer, target) : forged(signer, target, draft)];
}

/** Lets nodes change their lists and tell each other at random, then all tell all until nothing changes. */
function play(seed: number, mayVote: boolean): RootList[] {
  const pick = pickerOf(seed);
  const lists = Array.from({ length: NODES }, () => listOf());
  for (let step = 0; step < STEPS; step++) {
    const list = pick(lists);
    if (pick([true, false])) tell(pick(lists), list);
    else for (const change of changeOf(list, pick, `r${step}`, mayVote)) list.add(change);
  }
  for (let before = ""; before !== lists.map(contentOf).join();) {
    before = lists.map(contentOf).join();
    for (const from of lists) for (const to of lists) tell(from, to);
  }
  return lists;
}

test("nodes agree after any concurrent promotions and demotions from above", () => {
  for (let seed = 0; seed < SEEDS; seed++) {
    expect(new Set(play(seed, false).map(contentOf)).size, `seed ${seed}`).toBe(1);
  }
});

test("with votes, nodes disagree only where demotions form a circle, and each list can be read back", () => {
  let agreed = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    const lists = play(seed, true);
    if (new Set(lists.map(contentOf)).size === 1) agreed++;
    else expect(hasCircle(lists), `seed ${seed}`).toBe(true);
    for (const list of lists) expect(contentOf(listOf(...list.statements())), `seed ${seed}`).toBe(contentOf(list));
  }
  expect(agreed).toBeGreaterThan(SEEDS * 0.9);
});

test("nothing that a thief signs after the demotion of its key changes a list that has the demotion", () => {
  for (let seed = 0; seed < SEEDS; seed++) {
    const pick = pickerOf(seed);
    const honest = listOf(grant("ann", "bob"), grant("ann", "cid"), grant("bob", "dan"));
    const stolen = pick(honest.authorities());
    const others = honest.authorities().filter((root) => root !== stolen);
    for (const voter of others) honest.add(vote(voter, stolen));
    honest.add(demotion(honest, pick(others), stolen));
    const before = contentOf(honest);
    const keys = [stolen, "p1", "p2", "p3"];
    for (let step = 0; step < STEPS; step++) {
      const signer = pick(keys);
      const target = pick([...others, ...keys]);
      const votes = keys.map((key) => vote(key, target));
      const cited = honest.statements().map(({ id }) => id);
      const lie = forged(signer, target, { authorities: keys, votes, cited, atMs: pick([-1, 0, 1]) });
      honest.add(pick<Statement>([grant(signer, pick(keys)), vote(signer, target), lie]));
    }
    expect(contentOf(honest), `seed ${seed}`).toBe(before);
  }
});

/** Whether some demotions of these lists make each other void, in a circle. */
function hasCircle(lists: readonly RootList[]): boolean {
  const demotions = lists.flatMap((list) =>
    list.statements().filter((one) => one.kind === "demotion").map((one) => {
      const roots = [one.target, one.signer, ...one.votes.map(({ signer }) => signer)];
      return { ...one, basis: [one, ...roots.flatMap((root) => list.lineage(root))] };
    })
  );
  const voidedBy = ({ id, target, cited }: Demotion) =>
    demotions.filter((other) =>
      other.id !== id && other.basis.some((one) => one.signer === target && !cited.includes(one.id))
    );
  return demotions.some((first) => {
    const reached = new Set(voidedBy(first));
    for (const one of reached) for (const further of voidedBy(one)) reached.add(further);
    return reached.has(first);
  });
}
