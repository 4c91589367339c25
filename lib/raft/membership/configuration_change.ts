import { CellError } from "../../base/mod.ts";
import { type Configuration, isJoint, membersOf } from "./configuration.ts";
import { MEMBERS_MAX } from "./membership_limits.ts";
import { checkMemberId, type MemberId } from "./member_id.ts";

/** A change of one member's role. It has no effect if the member already has that role. */
export interface Change {
  /**
   * The member's new role. "voter": it votes. "learner": it replicates the log without a vote. "join": a learner that
   * becomes a voter once it has caught up. "remove": it leaves the group.
   */
  readonly kind: "voter" | "learner" | "join" | "remove";
  readonly id: MemberId;
}

/**
 * The configuration after changes to at most one voter: majorities before and after such a change overlap, so no joint
 * configuration is needed. Throws FAILED_PRECONDITION when more voters change, none is left, or a change is under way.
 */
export function changeSimply(configuration: Configuration, changes: readonly Change[]): Configuration {
  if (isJoint(configuration)) throw refused("a change is under way; expected a configuration that is not joint");
  const changed = changes.reduce(applyChange, configuration);
  checkMembers(changed);
  const count = countDifferences(configuration.voters, changed.voters);
  if (count > 1) throw refused(`${count} voters change at once; expected one, or a joint configuration`);
  return changed;
}

/**
 * Returns the joint configuration for these changes, in which both the current and the future voters must agree. Throws
 * FAILED_PRECONDITION if a change is under way or no voter would be left.
 */
export function enterJoint(
  configuration: Configuration,
  changes: readonly Change[],
  autoLeave: boolean,
): Configuration {
  if (isJoint(configuration)) throw refused("the configuration is already joint; leave it first");
  if (configuration.voters.length === 0) throw refused("there is no voter yet; expected one that can decide");
  const changed = changes.reduce(applyChange, { ...configuration, outgoing: configuration.voters });
  checkMembers(changed);
  return { ...changed, autoLeave };
}

/** The configuration after a joint one: its new half decides alone. Throws FAILED_PRECONDITION unless it is joint. */
export function leaveJoint(configuration: Configuration): Configuration {
  if (!isJoint(configuration)) throw refused("no change is under way; expected a joint configuration to leave");
  const learners = configuration.learnersNext.reduce(withId, configuration.learners);
  return { ...configuration, outgoing: [], learners, learnersNext: [], autoLeave: false };
}

/** The next configuration on the way to these changes: a simple change if that is allowed, a joint one if not. */
export function planChange(configuration: Configuration, changes: readonly Change[]): Configuration {
  const { voters } = changes.reduce(applyChange, configuration);
  const isSimple = isJoint(configuration) || countDifferences(configuration.voters, voters) <= 1;
  return isSimple ? changeSimply(configuration, changes) : enterJoint(configuration, changes, true);
}

function applyChange(before: Configuration, { kind, id }: Change): Configuration {
  checkMemberId(id);
  if (kind === "join" && before.voters.includes(id)) return before;
  const after = {
    ...before,
    voters: withoutId(before.voters, id),
    learners: withoutId(before.learners, id),
    learnersNext: withoutId(before.learnersNext, id),
    joining: withoutId(before.joining, id),
  };
  switch (kind) {
    case "voter":
      return { ...after, voters: withId(after.voters, id) };
    case "remove":
      return after;
    case "join":
    case "learner": {
      const joining = kind === "join" ? withId(after.joining, id) : after.joining;
      // An outgoing voter keeps its vote until the joint configuration ends, since no member is both voter and learner.
      return before.outgoing.includes(id)
        ? { ...after, joining, learnersNext: withId(after.learnersNext, id) }
        : { ...after, joining, learners: withId(after.learners, id) };
    }
  }
}

function checkMembers(configuration: Configuration): void {
  if (configuration.voters.length === 0) throw refused("no voter would be left; expected at least one");
  const { length } = membersOf(configuration);
  if (length > MEMBERS_MAX) throw refused(`there would be ${length} members; expected at most ${MEMBERS_MAX}`);
}

function countDifferences(before: readonly MemberId[], after: readonly MemberId[]): number {
  return before.filter((id) => !after.includes(id)).length + after.filter((id) => !before.includes(id)).length;
}

function withId(ids: readonly MemberId[], id: MemberId): readonly MemberId[] {
  return ids.includes(id) ? ids : [...ids, id].sort();
}

function withoutId(ids: readonly MemberId[], id: MemberId): readonly MemberId[] {
  return ids.includes(id) ? ids.filter((other) => other !== id) : ids;
}

function refused(found: string): CellError {
  return new CellError("FAILED_PRECONDITION", `changing the members: ${found}`);
}
