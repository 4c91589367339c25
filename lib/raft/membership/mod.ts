/**
 * How the members of a group change without a moment in which two majorities exist that know nothing of each other.
 *
 * **One voter at a time needs no ceremony**: any majority before the change shares a member with any majority after it.
 * **More than one** go through a joint configuration, in which the old and the new voters decide together (section 4.3
 * of "Consensus: Bridging Theory and Practice", Ongaro 2014). `planChange` chooses. **A new member learns first**: with
 * a vote and without the log it would make the group weaker, not stronger. A `join` makes it a learner and notes that
 * it is to become a voter; the note stands in the configuration itself, so whoever leads when it has caught up keeps
 * the promise.
 *
 * Configurations are values: a change gives the next one or throws, and nothing here has state. That changes come one
 * at a time, each after the last one is committed, is the leader's business (lib/raft/core).
 *
 * Turned down: only ever one voter at a time, as the first version of the thesis proposed. Replacing a machine then
 * passes through a group of even size that a single failure can stop.
 */
export { type Change, changeSimply, enterJoint, leaveJoint, planChange } from "./configuration_change.ts";
export {
  type Configuration,
  configurationOf,
  EMPTY_CONFIGURATION,
  isJoint,
  isVoter,
  membersOf,
} from "./configuration.ts";
export { decodeConfiguration, encodeConfiguration } from "./configuration_codec.ts";
export { MEMBER_ID_BYTES_MAX, MEMBERS_MAX } from "./membership_limits.ts";
export { checkMemberId, type MemberId } from "./member_id.ts";
