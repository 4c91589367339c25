/**
 * Recovers the data of a service that has lost `[cell.data]` before its interrupted owner could release the data. That
 * owner's files may lack answered writes, so no release may start on them.
 *
 * The owner gives the settings their copies back, and keeps the release. No worker runs on such a pair, but a copy takes
 * over by the store's usual rules. `SettingsRepair` then ends the copies again, and pins the service to the new owner.
 *
 * Only the last owner begins this. Any other node could not know whether that owner has run the release since.
 */
import { hasUsableCopy } from "./copy_placement.ts";
import { hasWantedData } from "./data_placement.ts";
import { fits, type MemberNode } from "./fleet_membership.ts";
import type { Plan, Report } from "./service_plan.ts";
import type { FleetLeases } from "./supervisor_interface.ts";

/** Returns the node that is to take the data over, which may be `self`; undefined unless `self` may begin a recovery. */
export function recoveryNodeOf(plan: Plan, self: MemberNode, leases: FleetLeases): MemberNode | undefined {
  const { service, code, size, dataNode } = plan;
  if (size.hasCopies || size.isStopped || code.phase === "rolling" || dataNode?.id !== self.id) return undefined;
  if (!leases.isInterrupted?.(service) || !leases.isLastOwner?.(service)) return undefined;
  const reports = [...plan.reports.values()];
  if (reports.some((report) => report.node.id !== self.id && mayHaveOwnWrites(report))) return undefined;
  return reports.filter((report) => report.isFresh && hasUsableCopy(report)).map(({ node }) => node)
    .sort((one, other) => Number(other.id === self.id) - Number(one.id === self.id))
    .find((node) => fits(node, plan));
}

/** Whether a node may have run the service without copies. A recovery would hide what it has written. */
function mayHaveOwnWrites({ status, isFresh }: Report): boolean {
  return hasWantedData(status) || status.copy?.state === "detached" || status.up > 0 || (status.isHeld && !isFresh);
}
