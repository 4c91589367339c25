import { describe, expect, test } from "bun:test";
import {
  ballotOf,
  draftDemotion,
  LINEAGE_MAX,
  LIST_BYTES_MAX,
  MEMBERS_GRACE_MS,
  type RootList,
  ROOTS_MAX,
} from "./mod.ts";
import { VOTE_LIFETIME_MS } from "./statement_types.ts";
import { contentOf, demotion, forged, grant, listOf, tell, vote } from "./testing/statements.ts";

/** ann promoted bob and cid, and bob promoted dan. */
const family = () => listOf(grant("ann", "bob"), grant("ann", "cid"), grant("bob", "dan"));

const mayDemote = (list: RootList, signer: string, target: string, atMs = 0) =>
  draftDemotion(list, { signer, target, members: new Set(), atMs }) !== undefined;

/** Lets two halves meet, and gives the authorities that both then have. */
function meet(one: RootList, other: RootList): string[] {
  tell(one, other);
  tell(other, one);
  tell(one, other);
  expect(contentOf(one)).toBe(contentOf(other));
  return one.authorities().sort();
}

describe("promoting", () => {
  test("the founder is the only authority of a new list", () => {
    const list = listOf();
    expect([list.isEmpty, list.authorities(), list.nodeOf("ann")]).toEqual([true, ["ann"], undefined]);
  });

  test("any authority promotes, and a root that nobody promoted does not", () => {
    const list = family();
    expect(list.authorities()).toEqual(["ann", "bob", "cid", "dan"]);
    expect(list.lineage("dan").map(({ signer }) => signer)).toEqual(["bob", "ann"]);
    expect(list.authoritiesAt("ann")).toEqual(["ann"]);
    expect(list.add(grant("eve", "fay"))).toBe("unknown root");
  });

  test("an authority cannot put itself above another root by granting its key again", () => {
    const list = family();
    expect([list.add(grant("dan", "cid")), list.add(grant("dan", "ann"))]).toEqual(["known", "known"]);
    expect(list.isAbove("dan", "cid")).toBe(false);
  });

  test("a demoted key is never an authority again", () => {
    const list = family();
    list.add(demotion(list, "ann", "cid"));
    expect(list.add(grant("bob", "cid"))).toBe("known");
    expect(list.isAuthority("cid")).toBe(false);
  });

  test("a lineage and the number of roots are bounded, and a full list still takes a demotion", () => {
    const list = listOf(grant("ann", "1"));
    for (let depth = 1; depth < LINEAGE_MAX; depth++) list.add(grant(`${depth}`, `${depth + 1}`));
    expect(list.add(grant(`${LINEAGE_MAX}`, "deeper"))).toBe("too deep");
    while (list.roots().length < ROOTS_MAX) list.add(grant("1", `puppet-${list.roots().length}`));
    expect(list.add(grant("ann", "more"))).toBe("full");
    const refusals = list.authorities().slice(0, 10).flatMap((a) =>
      list.authorities().map((b) => list.add(vote(a, b)))
    );
    expect(refusals.at(-1)).toBe("full");
    expect(list.add(forged("ann", "2", { bytes: new Uint8Array(LIST_BYTES_MAX + 1) }))).toBe("full");
    expect(list.add(demotion(list, "ann", "1"))).toBeUndefined();
  });
});

describe("demoting", () => {
  test.each([
    ["ann", "bob", true],
    ["ann", "dan", true],
    ["bob", "dan", true],
    ["dan", "dan", true],
    ["ann", "ann", true],
    ["bob", "ann", false],
    ["bob", "cid", false],
    ["cid", "dan", false],
    ["dan", "bob", false],
  ])("%s alone against %s: %p", (signer, target, isAllowed) => {
    const list = family();
    expect(mayDemote(list, signer, target)).toBe(isAllowed);
    const refusal = list.add(
      forged(signer, target, { authorities: list.authorities(), cited: ["ann+bob", "ann+cid"] }),
    );
    expect([refusal, list.isAuthority(target)]).toEqual(isAllowed ? [undefined, false] : ["not entitled", true]);
  });

  test("an authority stays above those that a demoted one promoted, and they stay authorities", () => {
    const list = family();
    list.add(demotion(list, "ann", "bob"));
    expect(list.authorities()).toEqual(["ann", "cid", "dan"]);
    expect(mayDemote(list, "ann", "dan")).toBe(true);
  });

  test("half of the authorities are too few, and one more is enough", () => {
    const list = family();
    list.add(vote("cid", "ann"));
    expect(ballotOf(list, "ann", 0)).toEqual({ voters: ["cid"], authorities: 4, needed: 3 });
    expect(mayDemote(list, "bob", "ann")).toBe(false);
    list.add(vote("dan", "ann"));
    expect(mayDemote(list, "dan", "ann")).toBe(false);
    expect(list.add(demotion(list, "bob", "ann"))).toBeUndefined();
    expect(list.authorities()).toEqual(["bob", "cid", "dan"]);
    expect(list.statements().filter(({ kind }) => kind === "vote")).toEqual([]);
  });

  test("of two authorities the promoted one cannot demote the founder, and with a recovery key it can", () => {
    const list = listOf(grant("ann", "bob"));
    expect(mayDemote(list, "bob", "ann")).toBe(false);
    list.add({ ...grant("ann", "paper"), node: undefined });
    list.add(vote("paper", "ann"));
    list.add(demotion(list, "bob", "ann"));
    expect(list.authorities()).toEqual(["bob", "paper"]);
  });

  test.each([
    ["twice", [vote("cid", "ann"), vote("cid", "ann", 1)]],
    ["of the signer", [vote("cid", "ann"), vote("bob", "ann")]],
    ["against another holder", [vote("cid", "ann"), vote("dan", "cid")]],
    ["of a key that is no root", [vote("cid", "ann"), vote("eve", "ann")]],
    ["that is too old", [vote("cid", "ann"), vote("dan", "ann", -VOTE_LIFETIME_MS - 1)]],
  ])("a vote %s does not count", (_, votes) => {
    const list = family();
    const fields = { authorities: [...list.authorities(), "eve"], votes, cited: ["ann+bob", "ann+cid"] };
    expect(list.add(forged("bob", "ann", fields))).toBe("not entitled");
  });

  test("a vote ends after a day, and can be cast again", () => {
    const list = listOf(grant("ann", "bob"), grant("ann", "cid"), vote("cid", "ann"));
    const laterMs = VOTE_LIFETIME_MS + 1;
    expect(mayDemote(list, "bob", "ann", laterMs)).toBe(false);
    expect([list.add(vote("cid", "ann", laterMs)), list.add(vote("cid", "ann"))]).toEqual([undefined, "known"]);
    expect(mayDemote(list, "bob", "ann", laterMs)).toBe(true);
  });

  test("a demotion that makes its own signer void changes nothing", () => {
    const list = family();
    const votes = [vote("cid", "ann"), vote("dan", "ann")];
    expect(list.add(forged("bob", "ann", { authorities: list.authorities(), votes }))).toBe("not entitled");
    expect(contentOf(list)).toBe(contentOf(family()));
  });
});

describe("members", () => {
  test("an authority vouches for anybody, a demoted one for those that its demotion keeps, for 90 days", () => {
    const list = family();
    expect([list.vouches("bob", "new", 0), list.vouches("eve", "new", 0)]).toEqual([true, false]);
    list.add(demotion(list, "ann", "bob", ["pi"]));
    expect([list.vouches("bob", "pi", MEMBERS_GRACE_MS), list.vouches("bob", "new", 0)]).toEqual([true, false]);
    expect(list.vouches("bob", "pi", MEMBERS_GRACE_MS + 1)).toBe(false);
  });

  test("of two demotions at the same time each keeps its members", () => {
    const one = family();
    const other = family();
    one.add(demotion(one, "ann", "dan", ["pi"]));
    other.add(demotion(other, "bob", "dan", ["vps"]));
    meet(one, other);
    expect(["pi", "vps", "new"].map((member) => one.vouches("dan", member, 0))).toEqual([true, true, false]);
  });
});

describe("a demoted authority that goes on signing", () => {
  const stolen = () => {
    const list = listOf(grant("ann", "bob"), grant("ann", "paper"), vote("paper", "ann"));
    list.add(demotion(list, "bob", "ann"));
    return list;
  };

  test.each([
    ["promotes nobody", grant("ann", "thief")],
    ["casts no vote", vote("ann", "bob")],
    ["demotes nobody that it once promoted", forged("ann", "bob", { atMs: -1 })],
    ["does not resign with members of its own choice", forged("ann", "ann", { members: new Set(["thief"]) })],
  ])("%s", (_, statement) => {
    const list = stolen();
    expect(list.add(statement)).toBe("demoted signer");
    expect(list.authorities()).toEqual(["bob", "paper"]);
  });

  test("gains nothing by a majority of keys that it promotes afterwards", () => {
    const honest = family();
    const thief = family();
    honest.add(demotion(honest, "ann", "cid"));
    const puppets = ["p1", "p2", "p3", "p4"];
    for (const puppet of puppets) thief.add(grant("cid", puppet));
    for (const puppet of puppets) thief.add(vote(puppet, "ann"));
    thief.add(vote("cid", "ann"));
    thief.add(demotion(thief, "p2", "ann"));
    tell(thief, honest);
    expect(honest.authorities()).toEqual(["ann", "bob", "dan"]);
  });

  test("loses the puppets that it has shown to some nodes before they heard of its demotion", () => {
    const misled = listOf(grant("ann", "bob"), grant("ann", "paper"), grant("ann", "p1"), grant("p1", "p2"));
    expect(meet(stolen(), misled)).toEqual(["bob", "paper"]);
    expect(misled.vouches("p2", "thief", 0)).toBe(false);
  });
});

describe("changes on two sides of a partition", () => {
  test("two promotions both hold", () => {
    const one = family();
    const other = family();
    one.add(grant("ann", "eve"));
    other.add(grant("cid", "fay"));
    expect(meet(one, other)).toEqual(["ann", "bob", "cid", "dan", "eve", "fay"]);
  });

  test("the promotions and demotions of an authority that was demoted meanwhile are void", () => {
    const one = family();
    const other = family();
    one.add(demotion(one, "ann", "bob"));
    other.add(grant("bob", "eve"));
    other.add(demotion(other, "bob", "dan"));
    expect(meet(one, other)).toEqual(["ann", "cid", "dan"]);
  });

  test("a majority stays one although more authorities were promoted meanwhile", () => {
    const one = family();
    const other = family();
    one.add(vote("cid", "ann"));
    one.add(vote("dan", "ann"));
    one.add(demotion(one, "bob", "ann"));
    for (const root of ["eve", "fay", "gus"]) other.add(grant("cid", root));
    expect(meet(one, other)).toEqual(["bob", "cid", "dan", "eve", "fay", "gus"]);
  });

  test("a resignation and a demotion of the same authority agree", () => {
    const one = family();
    const other = family();
    one.add(demotion(one, "bob", "bob"));
    other.add(demotion(other, "ann", "bob"));
    expect(meet(one, other)).toEqual(["ann", "cid", "dan"]);
  });

  test("when authorities demote each other, each node keeps what it heard first", () => {
    const start = () => listOf(grant("ann", "bob"), grant("ann", "cid"), vote("cid", "ann"));
    const one = start();
    const other = start();
    one.add(demotion(one, "ann", "bob"));
    other.add(demotion(other, "bob", "ann"));
    tell(one, other);
    tell(other, one);
    expect([one.authorities(), other.authorities()]).toEqual([["ann", "cid"], ["bob", "cid"]]);
  });
});
