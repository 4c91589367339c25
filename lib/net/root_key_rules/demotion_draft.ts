import type { RootList } from "./root_list.ts";
import { type Demotion, majorityOf, type RootId } from "./statement_types.ts";

/** An unsigned statement that removes a key's right to admit and remove nodes. */
export type DemotionDraft = Omit<Demotion, "kind" | "id" | "bytes">;

/** The tally of the votes to demote an authority. */
export interface Ballot {
  readonly voters: readonly RootId[];
  readonly authorities: number;
  /** The number of votes needed: more than half of `authorities`. */
  readonly needed: number;
}

/** Whether `signer` needs no votes to demote `target`. */
export function mayDemoteAlone(list: RootList, signer: RootId, target: RootId): boolean {
  return list.isAuthority(signer) && (signer === target || list.isAbove(signer, target));
}

/** The votes against `target` that count at `nowMs`. */
export function ballotOf(list: RootList, target: RootId, nowMs: number): Ballot {
  const authorities = list.authorities().length;
  const voters = list.votesAgainst(target, nowMs).map(({ signer }) => signer);
  return { voters, authorities, needed: majorityOf(authorities) };
}

/**
 * Drafts the demotion of `target` by `signer`; undefined while `list` has too few votes. The draft cites all statements
 * that the target has signed, and keeps the certificates of `members` valid.
 */
export function draftDemotion(
  list: RootList,
  { signer, target, members, atMs }: Pick<Demotion, "signer" | "target" | "members" | "atMs">,
): DemotionDraft | undefined {
  if (!list.isAuthority(signer) || !list.isAuthority(target)) return undefined;
  const authorities = list.authorities();
  const isAlone = mayDemoteAlone(list, signer, target);
  const votes = isAlone ? [] : list.votesAgainst(target, atMs).filter((vote) => vote.signer !== signer);
  if (!isAlone && votes.length + 1 < majorityOf(authorities.length)) return undefined;
  const cited = list.statements().filter((one) => one.signer === target && one.kind !== "vote").map(({ id }) => id);
  return { signer, target, atMs, authorities, votes, cited, members };
}
