import type { RootList } from "./root_list.ts";
import { type Demotion, majorityOf, type RootId } from "./list_statement.ts";

/** A demotion before it is signed. */
export type DemotionDraft = Omit<Demotion, "kind" | "id" | "bytes">;

/** How a vote against a holder stands. */
export interface Ballot {
  readonly voters: readonly RootId[];
  readonly holders: number;
  /** More than half of `holders`. */
  readonly needed: number;
}

/** Whether `signer` needs no votes to demote `target`. */
export function mayDemoteAlone(list: RootList, signer: RootId, target: RootId): boolean {
  return list.isHolder(signer) && (signer === target || list.isAbove(signer, target));
}

/** The votes against `target` that count at `nowMs`. */
export function ballotOf(list: RootList, target: RootId, nowMs: number): Ballot {
  const holders = list.holders().length;
  const voters = list.votesAgainst(target, nowMs).map(({ signer }) => signer);
  return { voters, holders, needed: majorityOf(holders) };
}

/**
 * The demotion that `signer` can sign by what `list` knows; undefined while votes are missing. It cites all that the
 * target has signed, and keeps `members`.
 */
export function draftDemotion(
  list: RootList,
  { signer, target, members, atMs }: Pick<Demotion, "signer" | "target" | "members" | "atMs">,
): DemotionDraft | undefined {
  if (!list.isHolder(signer) || !list.isHolder(target)) return undefined;
  const holders = list.holders();
  const isAlone = mayDemoteAlone(list, signer, target);
  const votes = isAlone ? [] : list.votesAgainst(target, atMs).filter((vote) => vote.signer !== signer);
  if (!isAlone && votes.length + 1 < majorityOf(holders.length)) return undefined;
  const cited = list.statements().filter((one) => one.signer === target && one.kind !== "vote").map(({ id }) => id);
  return { signer, target, atMs, holders, votes, cited, members };
}
