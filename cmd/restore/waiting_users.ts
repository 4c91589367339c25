import type { ServiceOutcome } from "./restore_text.ts";

/**
 * Lets a service that is down count as waiting if it uses one that waits. A site cannot start before its database, and
 * that is no failure of the restore.
 */
export function withWaitingUsers(
  outcomes: readonly ServiceOutcome[],
  usedBy: ReadonlyMap<string, readonly string[]>,
): ServiceOutcome[] {
  const isWaiting = (name: string): boolean => outcomes.some((one) => one.name === name && one.state === "waits");
  const next = outcomes.map((outcome): ServiceOutcome => {
    const awaited = outcome.state === "down" ? usedBy.get(outcome.name)?.find(isWaiting) : undefined;
    if (awaited === undefined) return outcome;
    return { name: outcome.name, state: "waits", reason: `it uses ${awaited}. For now, ${outcome.reason}` };
  });
  // A service that has begun to wait may have users too.
  return next.every((outcome, index) => outcome === outcomes[index]) ? next : withWaitingUsers(next, usedBy);
}
