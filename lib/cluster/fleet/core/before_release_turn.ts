/**
 * One node runs the `before_release` of a release for the cluster: the first one of the roll-out that is able to. The nodes tell
 * each other how far it is by the reasons of their attempts, so the records keep their format.
 */
import { BEFORE_RELEASE_CONDITION } from "../../../base/mod.ts";
import type { Attempt, Release } from "./record_types.ts";
import { attemptOf, type Plan, type Report } from "./service_plan.ts";
import type { LocalState, Order } from "./supervisor_interface.ts";

/** The reason of a starting node, by its `Order.beforeRelease`. */
export const BEFORE_RELEASE_REASONS = {
  due: "before_release runs",
  awaited: "it waits for before_release on another node",
  done: "before_release has succeeded",
} as const;

/** The attempt of a stopped node whose release still needs its run. No release has this id, so the roll-out passes. */
export const BEFORE_RELEASE_OWED: Attempt = {
  release: "ffffffffffffffff",
  state: "standby",
  reason: "before_release has not run",
};

/** The part of node `self` in the `before_release` of a release. `silent` are the nodes that the roll-out has passed over. */
export function beforeReleaseTurn(
  plan: Pick<Plan, "trial" | "releases" | "size" | "reports" | "live" | "stranded">,
  release: Release,
  { self, local, silent }: { self: string; local: LocalState | undefined; silent: ReadonlySet<string> },
): Order["beforeRelease"] {
  const { trial, releases, size, reports } = plan;
  const attemptOn = (node: string) => attemptOf(reports.get(node), release);
  const runners = [...reports.keys()].filter((node) => {
    const { state, reason = "" } = attemptOn(node) ?? {};
    return reason === BEFORE_RELEASE_REASONS.due || (state === "failed" && reason.startsWith("before_release"));
  });
  // A change of secrets repeats code that has had its run, unless it takes the place of that code's trial.
  const isNew = release === trial && size.where.includes(BEFORE_RELEASE_CONDITION) &&
    (release.again === 0 || release.package !== releases[1]?.package);
  const isPending = local?.awaitingBeforeRelease?.includes(release.id) === true;
  if (!isNew && !isPending && runners.length === 0 && !isOwed(plan, release)) return undefined;
  if (!isPending && [local?.active, local?.candidate].includes(release.id)) return "done";
  // A node that is gone counts too. A stopped service passes without a run, which then comes before its first start.
  const showsSuccess = ({ node, status }: Report): boolean =>
    status.attempt?.release === release.id
      ? status.attempt.reason === BEFORE_RELEASE_REASONS.done
      : node.id !== self && status.release === release.id &&
        (status.up > 0 || (status.isSettled && !size.isStopped && status.size === size.id));
  if (reports.values().some(showsSuccess)) return "done";
  if (runners.length > 0) return runners.includes(self) ? "due" : "awaited";
  const isAble = (node: string): boolean =>
    !silent.has(node) && !plan.stranded.includes(node) && attemptOn(node)?.state !== "skipped";
  return (plan.live.find(isAble) ?? plan.live[0]) === self ? "due" : "awaited";
}

/** Whether a node has this code stopped before its run, and no node has it past that. A move or a new secret inherits the run. */
function isOwed({ releases, reports }: Pick<Plan, "releases" | "reports">, release: Release): boolean {
  const holders = [...reports.values()].map(({ status }) => status).filter((status) =>
    status.isHeld && releases.some((one) => one.id === status.release && one.package === release.package)
  );
  return holders.some(({ attempt }) => attempt?.release === BEFORE_RELEASE_OWED.release) &&
    holders.every(({ attempt, up }) => attempt !== undefined && up === 0);
}
