import { CellError } from "../../base/mod.ts";
import type { Voters } from "../quorum/mod.ts";
import { MEMBERS_MAX } from "./membership_limits.ts";
import { checkMemberId, type MemberId } from "./member_id.ts";

/** The members of a group. Lists are sorted and have no id twice. */
export interface Configuration extends Voters<MemberId> {
  /** The members whose votes count in elections and commits. */
  readonly voters: readonly MemberId[];
  /** The voters before the change that is under way; empty unless the configuration is joint. */
  readonly outgoing: readonly MemberId[];
  /** The members that replicate the log but do not vote. */
  readonly learners: readonly MemberId[];
  /** The outgoing voters that become learners when the joint configuration ends. */
  readonly learnersNext: readonly MemberId[];
  /** The learners that become voters as soon as they have caught up. */
  readonly joining: readonly MemberId[];
  /** Whether the leader leaves the joint configuration by itself once it is committed. */
  readonly autoLeave: boolean;
}

/** The configuration with no members. */
export const EMPTY_CONFIGURATION: Configuration = {
  voters: [],
  outgoing: [],
  learners: [],
  learnersNext: [],
  joining: [],
  autoLeave: false,
};

/** Returns a configuration with only these voters. Throws INVALID_ARGUMENT for an invalid id or too many voters. */
export function configurationOf(voters: readonly MemberId[]): Configuration {
  voters.forEach(checkMemberId);
  if (voters.length > MEMBERS_MAX) {
    const found = `there are ${voters.length} voters; expected at most ${MEMBERS_MAX}`;
    throw new CellError("INVALID_ARGUMENT", `founding a group: ${found}`);
  }
  return { ...EMPTY_CONFIGURATION, voters: [...new Set(voters)].sort() };
}

/** Reports whether the configuration is joint, so that decisions need a majority of both the old and the new voters. */
export function isJoint({ outgoing }: Configuration): boolean {
  return outgoing.length > 0;
}

/** Whether member `id` is a voter. In a joint configuration, both the old and the new voters count. */
export function isVoter({ voters, outgoing }: Configuration, id: MemberId): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

/** Returns all members that replicate the log, sorted. */
export function membersOf({ voters, outgoing, learners }: Configuration): MemberId[] {
  return [...new Set([...voters, ...outgoing, ...learners])].sort();
}
