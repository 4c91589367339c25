import type { CodeRecord, Conflict, SecretRecord, Signed, SizeRecord } from "./record_types.ts";
import { isOutcome } from "./size_trial.ts";

/**
 * Returns a `Conflict` if a record was overwritten by a concurrent change; undefined if the winning record may descend
 * from it. Two versions with the same parent are concurrent, and so are their descendants, as far as the generations
 * show. `node` names the losing record's writer. `secrets` are the service's secret records.
 */
export function conflictOf(
  { body: loser, clock }: Signed,
  { body: winner }: Signed,
  node: string,
  secrets: readonly Signed<SecretRecord>[],
): Conflict | undefined {
  if ((loser.kind !== "code" && loser.kind !== "size") || winner.kind !== loser.kind) return undefined;
  const mayDescend = winner.id === loser.id || winner.parent === loser.id || winner.generation > loser.generation + 1;
  // Settings derived from a roll-out's result are not a user's change, so replacing them is not a conflict.
  if (mayDescend || (loser.kind === "size" && isOutcome(loser))) return undefined;
  if (loser.kind === "code" && winner.kind === "code" && isMerged(loser, winner, secrets)) return undefined;
  return { kind: `${loser.kind}-conflict`, winner: winner.id, node, change: changeOf(loser), atMs: clock };
}

/** Whether the loser has only changed a secret, and the winner is a deploy into which that change is merged. */
function isMerged(loser: CodeRecord, winner: CodeRecord, secrets: readonly Signed<SecretRecord>[]): boolean {
  return loser.parent === winner.parent && winner.releases[0]?.again === 0 &&
    secrets.some(({ body }) => body.release === loser.id && body.value.mayAdd);
}

function changeOf(body: CodeRecord | SizeRecord): string {
  if (body.kind === "size") return body.isStopped ? "stop" : `keep ${body.keep}`;
  return body.phase === "removed" ? "rm" : `release ${body.lastNumber}`;
}
