import { admissionAt, type Alternative, areDisjoint, type Decision, NOTHING_THERE } from "../unions/mod.ts";
import type { Definitions } from "../types/mod.ts";

/**
 * Returns the members of the receiver's union that its decoder may choose for values of the sender's type `from`. The
 * decoder never rules out a member that allows the value. It always rules out one that lacks a sent property which
 * another member declares.
 */
export function matchingMembers(
  from: Alternative,
  decision: Decision,
  sender: Definitions,
  receiver: Definitions,
): Alternative[] {
  const places = decision.tests.map(({ at }) =>
    [at, isIn(from, at) ? admissionAt(from, at, sender) : undefined] as const
  );
  return decision.members.filter((member) =>
    places.every(([at, sent]) => {
      const expected = isIn(member, at) ? admissionAt(member, at, receiver) : undefined;
      return (sent === undefined || expected !== undefined) &&
        !areDisjoint(sent ?? NOTHING_THERE, expected ?? NOTHING_THERE);
    })
  );
}

/** Whether a member is indexed in the same way as `at`: by name or by position. */
function isIn(member: Alternative, at: string | number): boolean {
  return (typeof at === "string") === (member.kind === "map" || member.kind === "object");
}
