import { areFilesLeft, nodesWithWantedData } from "./data_placement.ts";
import { type CodeRecord, isSingle, type Release, type SizeTrial, type Sizing } from "./record_types.ts";
import { isRollbackOnTrial } from "./rollback_trial.ts";
import type { Plan } from "./service_plan.ts";
import { askedOf, onTrial } from "./size_trial.ts";

/** The settings and the node to which a failed release returns. */
export type Fallback = Pick<SizeTrial, "before" | "home">;

/**
 * Returns the settings to publish with `code`. While its release rolls out, they include the previous settings from
 * `plan` as a fallback.
 */
export function tiedTo(code: CodeRecord, sizing: Sizing, plan: Plan): Sizing {
  const { id, phase, releases: [, fallback] } = code;
  const asked = plan.before !== undefined && discardsTrial(code, plan.trial!) ? plan.before.size : askedOf(sizing);
  if (phase !== "rolling" || fallback === undefined) return asked;
  const { size, dataNode, ownShares } = fallback.id === plan.trial?.id ? plan : plan.before ?? plan;
  const home = isSingle(size) ? dataNode?.id ?? ownShares.keys().next().value : undefined;
  const way = followingData(asked, { before: askedOf(size), home }, plan);
  return onTrial(asked, id, way.before, way.home);
}

/** Whether `code` is a rollback that discards the release on trial, together with its settings. */
function discardsTrial(code: CodeRecord, trial: Release): boolean {
  const isRollback = code.phase !== "rolling" || isRollbackOnTrial(code);
  const goesOn = code.releases[0]!.again === trial.number || code.releases.some(({ id }) => id === trial.id);
  return isRollback && !goesOn;
}

/** Adjusts the fallback of settings that add `[cell.data]`, so that it keeps the service with the data's last owner. */
function followingData(asked: Sizing, { before, home }: Fallback, { reports }: Plan): Fallback {
  if (!asked.hasCopies || before.hasCopies || !isSingle(before)) return { before, home };
  // Once it is copied, the data may fail over to the source of an earlier move, which must not count as left then.
  const withData = nodesWithWantedData(reports).map((node) => node.id);
  const moves = before.moves.filter(({ node, replicas }) => replicas > 0 || (node !== home && withData.includes(node)));
  // A failed release gives up the files of every node but `home`. Without a `home` it gives none up.
  const isLeft = home !== undefined && areFilesLeft(asked, home, reports.get(home)?.status);
  return { before: { ...before, moves }, home: isLeft ? home : undefined };
}
