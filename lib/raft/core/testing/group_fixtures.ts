import { SECOND } from "../../../base/mod.ts";
import type { MemberId } from "../../membership/mod.ts";
import type { Entry } from "../log_entry.ts";
import { foundingState, type StoredState } from "../stored_state.ts";
import { DIGEST_MACHINE, encodeAssignment } from "./digest_state_machine.ts";
import { type GroupOptions, SimulatedGroup } from "./simulated_group.ts";
import type { SimulatedMember } from "./simulated_member.ts";

/** A group in a world without faults that has a leader. */
export function groupWithLeader(
  machines: readonly MemberId[],
  options: Partial<GroupOptions> = {},
): { readonly group: SimulatedGroup; readonly leader: SimulatedMember; readonly followers: SimulatedMember[] } {
  const group = new SimulatedGroup(DIGEST_MACHINE, { seed: 1, machines, founders: machines.length, ...options });
  group.runUntil("a leader", () => group.leader !== undefined && group.isSettled, 5 * SECOND);
  const leader = group.leader!;
  return { group, leader, followers: group.up.filter(({ id }) => id !== leader.id) };
}

/** Writes on a member; the result tells whether it was done. */
export function write(member: SimulatedMember, value = 1): { index?: number | undefined } {
  const result: { index?: number | undefined } = {};
  member.propose(encodeAssignment({ key: "x", value }), (index) => result.index = index);
  return result;
}

/** A founder's disk after entries of these terms; the member has seen `term`. */
export function storedLog(voters: readonly MemberId[], term: number, terms: readonly number[]): StoredState {
  const founding = foundingState(voters);
  const entries = terms.map((entryTerm, at): Entry => {
    return { index: at + 2, term: entryTerm, kind: "command", data: encodeAssignment({ key: "x", value: at }) };
  });
  return { ...founding, ballot: { term, votedFor: undefined }, entries: [...founding.entries, ...entries] };
}
