/**
 * A rollback is a release on trial, because the earlier code may refuse the files that later code has written. Without
 * a trial the running instances would serve on, but the records would name the failing release, and the next reboot or
 * failover would start it.
 *
 * It differs from a deploy in two ways: it goes to all nodes at once, and it runs no `before_release`.
 */
import { type Conditions, MS } from "../../base/mod.ts";
import type { MemberNode } from "./fleet_membership.ts";
import type { CodeRecord } from "./record_types.ts";

/** The label of a node that tells a rollback on trial from a deploy. */
export const ROLLBACK_LABEL = "_rollback";
/** A rollback is not compared with the release that it replaces. This `observeMs` also marks it in the code record. */
export const ROLLBACK_OBSERVE_MS: number = 0;
/** The shortest `observeMs` of a change of secrets, which would otherwise look like a rollback. */
export const SECRETS_OBSERVE_MS_MIN: number = 1 * MS;

/** Whether a code record has a rollback on trial. */
export function isRollbackOnTrial({ phase, releases: [release], observeMs }: CodeRecord): boolean {
  return phase === "rolling" && release!.again !== 0 && observeMs === ROLLBACK_OBSERVE_MS;
}

/**
 * Returns the names of the nodes that would take a rollback on trial for a deploy, and run the earlier release's
 * migration on later data. `target` are the conditions of that release.
 */
export function nodesRepeatingHook(target: Conditions, members: Iterable<MemberNode>): string[] {
  if (!target.hasBeforeRelease) return [];
  const older = [...members].filter(({ spec, labels }) => spec !== undefined && labels[ROLLBACK_LABEL] === undefined);
  return older.map(({ name }) => name).sort();
}
