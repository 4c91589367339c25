/** Finds the members that do not back their own files and events up. The backup is not complete without those. */
import { compareText, tooOldFor } from "../../../base/mod.ts";
import { type Fleet, obeys } from "../../../fleet/mod.ts";
import { announcementOf } from "../announcement.ts";
import { choiceOf } from "../choices.ts";
import { announcedEvents } from "../node_events.ts";
import { isRecent } from "../node_versions.ts";

/** A member that has not said whether it stores events. */
export interface SilentMember {
  /** See `ClusterBackupStatus.uncovered`. */
  readonly what: string;
  /** Whether it needs the user. Otherwise the member only has to hear of the backup. */
  readonly isLasting: boolean;
}

/** Returns those of the members `names` that are silent, apart from the writer and those that the user has excluded. */
export function silentMembers(fleet: Fleet, names: readonly string[]): SilentMember[] {
  const writer = fleet.view?.node(announcementOf(fleet)?.node ?? "") ?? fleet.view?.self;
  if (writer === undefined) return [];
  const announced = announcedEvents(fleet);
  return fleet.nodes()
    .filter(({ id, name, spec }) => id !== writer.id && spec !== undefined && names.includes(name))
    .sort((one, other) => compareText(one.name, other.name))
    .flatMap((node): SilentMember | [] => {
      const { id, name } = node;
      // The record outlasts the rollback of an upgrade.
      if (announced.has(id) && isRecent(fleet, id)) return [];
      if (!obeys(node, writer)) {
        const why = `which ${writer.name} does not manage. Change its managers, or run cell backup --exclude ${name}`;
        const what = `the events and data of ${name}, ${why}`;
        return choiceOf(fleet, name) === false ? [] : { what, isLasting: true };
      }
      if (isRecent(fleet, id)) {
        return { what: `the events of ${name}, which has not heard of the backup yet`, isLasting: false };
      }
      const what = `the events of ${name}, and its data without [cell.data]. It ${tooOldFor("them")}. Run cell upgrade`;
      return { what, isLasting: true };
    });
}
