import { admissionAt, type Alternative, areDisjoint, type Decision, NOTHING_THERE } from "../unions/mod.ts";
import type { Definitions } from "../types/mod.ts";

/**
 * The members that a receiver may choose for values of `from`. Its tests never turn away one that can have what is there,
 * and always one that lacks a property which another member declares.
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

/** Whether a member has places of a kind: names or indexes. */
function isIn(member: Alternative, at: string | number): boolean {
  return (typeof at === "string") === (member.kind === "map" || member.kind === "object");
}
