/**
 * Chooses the one node that runs a release's `before_release` hook for the cluster: the first node of the roll-out that
 * is able to. Nodes report the hook's progress in `Attempt.hook`.
 */
import type { Release } from "./record_types.ts";
import { attemptOf, type Plan, type Report } from "./service_plan.ts";
import type { LocalState, Order } from "./supervisor_interface.ts";
import { isPinned } from "./pinned_placement.ts";

/**
 * Returns whether a release's `before_release` is due on node `self`, awaited from another node, or done; undefined if
 * it is not needed. `silent` are the nodes that the roll-out has skipped.
 */
export function beforeReleaseTurn(
  plan: Pick<Plan, "trial" | "isRollback" | "releases" | "size" | "reports" | "live" | "stranded">,
  release: Release,
  { self, local, silent }: { self: string; local: LocalState | undefined; silent: ReadonlySet<string> },
): Order["beforeRelease"] {
  const { trial, releases, size, reports } = plan;
  const attemptOn = (node: string) => attemptOf(reports.get(node), release);
  const runners = [...reports.keys()].filter((node) => {
    const hook = attemptOn(node)?.hook;
    return hook === "due" || hook === "failed";
  });
  // A release that only changes secrets does not run the `before_release` hook again, unless the release that it
  // replaces has the same code and was still on trial.
  const isFirstPinned = isPinned(size) && releases.length === 1;
  // Such a first release stays although its hook has failed, as it does without the secret that is now set.
  const hasNeverPassed = releases[1]?.id === local?.active && local?.awaitingBeforeRelease?.includes(local.active);
  const isNew = (release === trial || isFirstPinned) && size.hasBeforeRelease && !plan.isRollback &&
    (release.again === 0 || release.package !== releases[1]?.package || hasNeverPassed === true);
  const isPending = local?.awaitingBeforeRelease?.includes(release.id) === true;
  if (!isNew && !isPending && runners.length === 0 && !isOwed(plan, release)) return undefined;
  if (!isPending && [local?.active, local?.candidate].includes(release.id)) return "done";
  // The hook counts as done even if it succeeded on a node that is now gone. A finished roll-out of a stopped service
  // does not show success, because the hook is then postponed until the service starts.
  const showsSuccess = ({ node, status }: Report): boolean =>
    status.attempt?.release === release.id
      ? status.attempt.hook === "done"
      : node.id !== self && status.release === release.id &&
        (status.up > 0 || (status.isSettled && !size.isStopped && status.size === size.id));
  if (reports.values().some(showsSuccess)) return "done";
  if (runners.length > 0) return runners.includes(self) ? "due" : "awaited";
  const isAble = (node: string): boolean =>
    !silent.has(node) && !plan.stranded.includes(node) && attemptOn(node)?.state !== "skipped";
  return (plan.live.find(isAble) ?? plan.live[0]) === self ? "due" : "awaited";
}

/**
 * Reports whether a package's `before_release` hook has yet to run: one node has the service stopped with the hook
 * pending, and no node has completed it. This stays true after a move or a change of secrets.
 */
function isOwed({ releases, reports }: Pick<Plan, "releases" | "reports">, release: Release): boolean {
  const holders = [...reports.values()].map(({ status }) => status).filter((status) =>
    status.isHeld && releases.some((one) => one.id === status.release && one.package === release.package)
  );
  return holders.some(({ attempt }) => attempt?.hook === "owed") &&
    holders.every(({ attempt, up }) => attempt !== undefined && up === 0);
}
