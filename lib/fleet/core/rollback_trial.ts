/**
 * A rollback is a release on trial, because the earlier code may refuse the files that later code has written. Without
 * a trial the running instances would serve on, but the records would name the failing release, and the next reboot or
 * failover would start it.
 *
 * It differs from a deploy in two ways: it goes to all nodes at once, and it runs no `before_release`.
 */
import { MS } from "../../base/mod.ts";
import type { CodeRecord } from "./record_types.ts";

/** Every node has this label. Cell 0.4.0 gives a rollback no trial beside a node without it. */
export const ROLLBACK_LABEL = "_rollback";
/** A rollback is not compared with the release that it replaces. This `observeMs` also marks it in the code record. */
export const ROLLBACK_OBSERVE_MS: number = 0;
/** The shortest `observeMs` of a change of secrets, which would otherwise look like a rollback. */
export const SECRETS_OBSERVE_MS_MIN: number = 1 * MS;

/** Whether a code record has a rollback on trial. */
export function isRollbackOnTrial({ phase, releases: [release], observeMs }: CodeRecord): boolean {
  return phase === "rolling" && release!.again !== 0 && observeMs === ROLLBACK_OBSERVE_MS;
}
