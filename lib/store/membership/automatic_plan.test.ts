import { expect, test } from "bun:test";
import type { FleetStatus, Member } from "../../service/agent_api/mod.ts";
import type { MemberStatus } from "../role_api.ts";
import { GONE_MS, hasUsersMember, type MemberChange, nextChange, storeNodesOf } from "./automatic_plan.ts";

/**
 * Members: the first leads, "?" is silent, "!" long silent, "+" learns. Nodes: "*" owns, "!" is away, "'" is in another
 * zone, "''" in a third. Two members see "~" come and go, but only one sees "-" do so. A member with "++" has been
 * learning for long.
 */
const CASES: [what: string, members: string, nodes: string, change: MemberChange | undefined][] = [
  ["one member rests with the owner of two nodes", "a", "a* b", undefined],
  ["a new owner gets a member", "a", "a b*", { add: ["b"] }],
  ["the old member stays while the new one learns", "a b+", "a b*", undefined],
  ["the old member goes when the new one votes", "a b", "a b*", { remove: "a.1" }],
  ["a store grows to three at once, into other zones first", "a", "a* b c d'", { add: ["d", "b"] }],
  ["a store does not grow while the third node is away", "a", "a* b c!", undefined],
  ["a learner that is gone is removed", "a b+!", "a* b!", { remove: "b.1" }],
  ["a learner that has ended on a live node frees its place", "a b c+!", "a* b c", { remove: "c.1" }],
  ["it does so before the store grows", "a c+!", "a* b c", { remove: "c.1" }],
  ["it does not count as the replacement of a lost voter", "a b c! d+!", "a* b c! d", { remove: "d.1" }],
  ["it is also removed if a voter shares its node", "a b b+!", "a* b c", { remove: "b.1" }],
  ["a node that restarts keeps its member", "a b c?", "a* b c! d", undefined],
  ["a member that was stopped on a live node stays", "a b c!", "a* b c d", undefined],
  ["a node that is long gone is replaced", "a b c!", "a* b c! d", { add: ["d"] }],
  ["a removed node is replaced at once", "a b c?", "a* b d", { add: ["d"] }],
  ["the lost member goes after its replacement has come", "a b c! d", "a* b c! d", { remove: "c.1" }],
  ["a learner gets time to connect", "a b c! d+?", "a* b c! d", undefined],
  ["a slow learner does not keep a store at two voters", "a b c++", "a* b c d", { add: ["d"] }],
  ["a slow learner does not hold up the replacement of a voter", "a b c! d++", "a* b c! d e", { add: ["e"] }],
  ["nor the removal of the replaced voter", "a b c! d++ e", "a* b c! d e", { remove: "c.1" }],
  ["nor the removal of a failed learner", "a b c++ d+!", "a* b c d", { remove: "d.1" }],
  ["a slow learner may finish beside three voters", "a b c d++", "a* b c d e", undefined],
  ["a store does not shrink while its only third node learns slowly", "a b c++", "a* b c", undefined],
  ["a new owner may learn slowly", "a b++", "a b*", undefined],
  ["two slow learners do not keep a store at two voters", "a b c++ d++", "a* b c d e", { add: ["e"] }],
  ["two slow learners do not keep a lost voter", "a b c! d++ e++ f", "a* b c! d e f", { remove: "c.1" }],
  ["a store does not shrink beside two slow learners", "a b c++ d++", "a* b c d", undefined],
  ["a new learner gets its time beside a slow one", "a b c++ d+", "a* b c d e", undefined],
  ["a slow learner does not end with a voter on its node", "a b c d d++", "a* b c d", undefined],
  ["a lost member stays while nothing can replace it", "a b c!", "a* b c!", undefined],
  ["the store shrinks when no node follows a removed one", "a b c!", "a* b", { remove: "c.1" }],
  ["a replaced member that returns is one too many", "a b d c", "a* b c d", { remove: "c.1" }],
  ["a store grows onto nodes that stay up, whatever their zone", "a", "a* b~' c d", { add: ["c", "d"] }],
  ["a laptop gets a member if no other node can", "a", "a* b~ c~ d", { add: ["d", "b"] }],
  ["a sleeping laptop is replaced by a node that stays up", "a b c!", "a* b c~! d~ e", { add: ["e"] }],
  ["a laptop that wakes does not displace its replacement", "a b c d", "a* b c~ d", { remove: "c.1" }],
  ["a node that stays up takes the place of the founding laptop", "a b c", "a~ b* c d~ e", { add: ["e"] }],
  ["the founding laptop then goes, although it leads", "a b c e", "a~ b* c d~ e", { remove: "a.1" }],
  ["of two laptops, the leader goes last", "a b c d", "a~ b~ c* d", { remove: "b.1" }],
  ["a laptop's successor may be in the laptop's zone", "a b c", "a* b c~' d e'", { add: ["e"] }],
  ["a laptop does not take the place of another", "a b c", "a~ b* c d~", undefined],
  ["a laptop keeps its member while another member is silent", "a b c?", "a~ b* c d", undefined],
  ["a home keeps its members although the member beyond its line has missed them", "a b c", "a*- b- c d", undefined],
  ["a node that any member has missed is no successor", "a b c", "a~ b* c d-", undefined],
  ["the member that most others have missed goes", "a b c d", "a* b~ c d-", { remove: "b.1" }],
  ["a single witness does not depose the leader", "a b c d", "a*- b c d", { remove: "d.1" }],
  ["two reboots do not cost a store its third zone", "a b c", "a* b' c~'' d", undefined],
  ["a store in three zones moves a member within its zone", "a b c", "a* b' c~'' d e''", { add: ["e"] }],
  ["nothing changes without a service with [cell.data]", "a b", "", undefined],
];

function statusesOf(members: string): MemberStatus[] {
  return members.split(" ").map((word, index): MemberStatus => ({
    member: `${word[0]}.1`,
    role: index === 0 ? "leader" : word.includes("+") ? "learner" : "voter",
    is_reachable: !/[?!]/.test(word),
  }));
}

test.each(CASES)("%s", (_, members, nodes, change) => {
  const known = nodes.split(" ").filter(Boolean).map((word) => {
    const isLive = !word.includes("!");
    return {
      id: word[0]!,
      isLive,
      isAble: isLive,
      isOwner: word.includes("*"),
      place: String(word.split("'").length),
      witnesses: word.includes("~") ? 2 : Number(word.includes("-")),
    };
  });
  const silentMsOf = (member: string) => new RegExp(`${member[0]}\\+?!`).test(members) ? GONE_MS : 0;
  const learningMsOf = (member: string) => members.includes(`${member[0]}++`) ? Infinity : 0;
  expect(nextChange(statusesOf(members), known, silentMsOf, learningMsOf)).toEqual(change);
});

test.each([
  ["a user's member that is restarting is not removed", "a b c d?", "d", true],
  ["a user's member that answers stops the removal of another", "a b c d?", "b", true],
  ["two members on one node are a user's", "a a c d?", "", true],
  ["a silent member that Cell has deployed is removed", "a b c d?", "", false],
])("%s", async (_, members, usersNode, expected) => {
  const nodes = [..."abcd"].map((id) => ({ id }));
  const isAutomaticOn = (node: string) => Promise.resolve(node !== usersNode);
  expect(await hasUsersMember(statusesOf(members), nodes, { remove: "d.1" }, isAutomaticOn)).toBe(expected);
});

test.each([{ slowRttMs: 2600 }, { isUnmeasured: true }])(
  "a node with %j gets no new member, and keeps its own",
  (path) => {
    const fleet = {
      nodes: [..."abcd"].map((id) => ({ id, name: id, isLive: true, managers: ["*"] })),
      services: [{ copies: 3, unfit: [], holders: [{ nodeId: "a", up: 1 }] }],
    } as unknown as FleetStatus;
    const known = [..."abcd"].map((id) => ({ id, state: "alive", ...id === "b" && path }) as Member);
    const nodes = storeNodesOf(fleet, known, "a.1");
    expect(nextChange(statusesOf("a"), nodes, () => 0)).toEqual({ add: ["c", "d"] });
    expect(nextChange(statusesOf("a b c"), nodes, () => 0)).toBeUndefined();
    expect(nextChange(statusesOf("a b! c"), nodes, (member) => member === "b.1" ? GONE_MS : 0)).toBeUndefined();
  },
);
