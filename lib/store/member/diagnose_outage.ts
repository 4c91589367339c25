import { NOT_REACHABLE } from "../../base/mod.ts";
import { type Configuration, isVoter, membersOf, type RaftStatus } from "../../raft/mod.ts";

/**
 * Returns a message that explains why a member cannot serve, and what to do. `isReached` reports whether another member
 * is reachable.
 */
export function diagnoseOutage(
  id: string,
  { configuration, leaderId }: Pick<RaftStatus, "configuration" | "leaderId">,
  isReached: (member: string) => boolean,
): string {
  const { voters } = configuration;
  if (voters.length === 0) return "this member waits to be let into the store";
  if (!membersOf(configuration).includes(id)) {
    return "this member was removed from the store, and joins it again when it reaches the others";
  }
  const reached = voters.filter((voter) => voter === id || isReached(voter));
  const found = `${reached.length} of ${voters.length} members ${reached.length === 1 ? "answers" : "answer"}`;
  if (lacksMajority(id, configuration, isReached)) {
    return `no majority: ${found}. The others are ${NOT_REACHABLE}, and may still run. Check those machines; ` +
      "cell members shows which nodes this one hears. If they are gone for good, see cell help guide store-members";
  }
  if (leaderId === undefined) return `the members have no leader at the moment (${found})`;
  return isVoter(configuration, id)
    ? "the store did not answer in time"
    : "this member is still catching up with the store";
}

/** Whether a member of the store reaches at most half of the voters, itself included. */
export function lacksMajority(
  id: string,
  configuration: Configuration,
  isReached: (member: string) => boolean,
): boolean {
  const { voters } = configuration;
  const reached = voters.filter((voter) => voter === id || isReached(voter));
  return voters.length > 0 && membersOf(configuration).includes(id) && reached.length * 2 <= voters.length;
}
