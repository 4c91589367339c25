import { CellError, MS } from "../../base/mod.ts";
import { DEFAULTS, isVoter } from "../../raft/mod.ts";
import type { StoreMember } from "../member/mod.ts";

/**
 * A member that lacks more entries does not take over, since nothing is written until it has them. A follower that keeps pace
 * lacks only those that are on their way.
 */
const BEHIND_MAX = 10_000;
/** A leader that was just elected hears in this time how much of the log the others have. */
const HEAR_MS = DEFAULTS.electionTimeoutMs;
const POLL_MS = 20 * MS;

/**
 * Throws FAILED_PRECONDITION unless a majority answers of the voters that remain when some are removed: else nothing could be
 * decided any more, not even who else is removed.
 */
export async function assertMajorityWithout(
  { id: own, links }: StoreMember,
  voters: readonly string[],
  removed: readonly string[],
): Promise<void> {
  const rest = voters.filter((voter) => !removed.includes(voter));
  const present = await links.present(rest.filter((voter) => voter !== own));
  const lost = rest.filter((voter) => voter !== own && !present.includes(voter));
  // The core refuses to remove the last one.
  if (rest.length === 0 || lost.length * 2 < rest.length) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `removing member ${removed.join(" and ")}: the store would stand still, since ${
      rest.length - lost.length
    } of the ${rest.length} ` +
      `that remain would answer. Start ${lost.join(" and ")} again, or remove what is gone for good first: ` +
      `cell consensus remove ${lost[0]}`,
  );
}

/** Throws FAILED_PRECONDITION if a voter does not answer this leader, or lacks too much of the log to take over soon. */
export async function assertAbleToLead({ replica, links }: StoreMember, to: string): Promise<void> {
  // The core refuses members without a vote.
  if (!isVoter(replica.status().configuration, to)) return;
  const refusal = (found: string) => new CellError("FAILED_PRECONDITION", `handing over leadership to ${to}: ${found}`);
  if ((await links.present([to])).length === 0) throw refusal("it does not answer");
  const untilMs = performance.now() + HEAR_MS;
  for (;;) {
    const { peers, lastIndex } = replica.status();
    const matchIndex = peers.find(({ id }) => id === to)?.matchIndex;
    // Another member leads now.
    if (matchIndex === undefined) return;
    const missing = lastIndex - matchIndex;
    if (missing <= BEHIND_MAX) return;
    if (performance.now() > untilMs) throw refusal(`it still has to get ${missing} entries of the log`);
    await Bun.sleep(POLL_MS);
  }
}
