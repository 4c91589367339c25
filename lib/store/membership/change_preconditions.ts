import { CellError, pollWithin } from "../../base/mod.ts";
import { DEFAULTS, isVoter } from "../../raft/mod.ts";
import type { StoreMember } from "../member/mod.ts";

/**
 * The maximum number of entries by which the target of a leadership transfer may lag, since writes pause until it
 * catches up. A healthy follower lacks only the entries in flight.
 */
const BEHIND_MAX = 10_000;
/** The time that a new leader needs to learn the other members' match indexes. */
const HEAR_MS = DEFAULTS.electionTimeoutMs;

/**
 * Throws FAILED_PRECONDITION unless a majority of the remaining voters answers. Otherwise the store could commit
 * nothing after the removal, not even further removals.
 */
export async function assertMajorityWithout(
  { id: own, links }: StoreMember,
  voters: readonly string[],
  removed: readonly string[],
): Promise<void> {
  const rest = voters.filter((voter) => !removed.includes(voter));
  const present = await links.present(rest.filter((voter) => voter !== own));
  const lost = rest.filter((voter) => voter !== own && !present.includes(voter));
  // Raft itself refuses to remove the last voter.
  if (rest.length === 0 || lost.length * 2 < rest.length) return;
  const answering = `${rest.length - lost.length} of the ${rest.length} that remain would answer`;
  throw new CellError(
    "FAILED_PRECONDITION",
    `removing member ${removed.join(" and ")}: the store would lose its majority, since ${answering}. ` +
      `Start ${lost.join(" and ")} again, or remove what is gone for good first: ` +
      `cell consensus remove ${lost[0]}`,
  );
}

/** Throws FAILED_PRECONDITION if a voter does not answer this leader, or lacks too much of the log to take over soon. */
export async function assertAbleToLead({ replica, links }: StoreMember, to: string): Promise<void> {
  // Skip the checks if the target is not a voter, because Raft itself refuses to transfer leadership to it.
  if (!isVoter(replica.status().configuration, to)) return;
  const refusal = (found: string) => new CellError("FAILED_PRECONDITION", `handing over leadership to ${to}: ${found}`);
  if ((await links.present([to])).length === 0) throw refusal("it does not answer");
  const countMissing = (): number => {
    const { peers, lastIndex } = replica.status();
    const matchIndex = peers.find(({ id }) => id === to)?.matchIndex;
    // Only a leader tracks its peers' logs, so a missing index means that another member leads now.
    return matchIndex === undefined ? 0 : lastIndex - matchIndex;
  };
  const missing = await pollWithin(HEAR_MS, countMissing, (count) => count <= BEHIND_MAX);
  if (missing > BEHIND_MAX) throw refusal(`it still has to get ${missing} entries of the log`);
}
