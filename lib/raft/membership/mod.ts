/**
 * Changes the members of a Raft group so that two disjoint majorities never exist.
 *
 * **A change of one voter is applied directly**, because any majority before the change overlaps any majority after it.
 * **A change of several voters** goes through a joint configuration, in which both the old and the new voters must
 * agree (section 4.3 of "Consensus: Bridging Theory and Practice", Ongaro 2014). `planChange` chooses between the two.
 * **A new member starts as a learner**, because a voter without the log would reduce the group's availability. A `join`
 * adds a learner and marks it for promotion. The mark is part of the configuration, so whichever member leads when the
 * learner has caught up promotes it.
 *
 * Configurations are immutable values: a change returns the next configuration or throws, and nothing here has state.
 * The leader (lib/raft/core) ensures that each change starts only after the previous change is committed.
 *
 * Allowing only single-voter changes, as the first version of the thesis proposed, was rejected. Replacing a machine
 * would then pass through a group of even size that a single failure can stop.
 */
export { type Change, leaveJoint, planChange } from "./configuration_change.ts";
export * from "./configuration.ts";
export { decodeConfiguration, encodeConfiguration } from "./configuration_codec.ts";
export { MEMBER_ID_BYTES_MAX } from "./membership_limits.ts";
export { checkMemberId, type MemberId } from "./member_id.ts";
