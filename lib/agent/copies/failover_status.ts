import type { ReservationCause } from "../../fleet/core/mod.ts";
import { type CopySettings, isReserved, type Owner } from "../../data/replication/mod.ts";
import type { FailoverStatus } from "../../service/agent_api/mod.ts";

const REASONS: Record<ReservationCause, (owner: string) => string> = {
  "manual": () => 'cell.toml has failover = "manual"',
  "only copy": (owner) => `only ${owner} has a copy`,
  "two members": () => "the cluster has fewer than three members",
  "only public node": (owner) => `${owner} is the only public node`,
  "cluster away": (owner) => `${owner} has not reached a majority of the store yet`,
};

/** Says whether the data fails over by itself now, and why. `ownName` is the owner's. */
export function failoverStatus({ record, ports }: Owner, settings: CopySettings, ownName: string): FailoverStatus {
  const cause = ports.reservationCause(settings, false);
  if (isReserved(record)) {
    const otherwise = record.inSync.length === 1 ? "only copy" : "cluster away";
    return { isAutomatic: false, reason: REASONS[cause ?? otherwise](ownName) };
  }
  if (record.hasUnprotected) return { isAutomatic: false, reason: "some files are not protected" };
  if (record.inSync.length === 1) return { isAutomatic: false, reason: "no follower is in sync" };
  if (cause !== undefined) return { isAutomatic: true, reason: "the store has not recorded the change yet" };
  const reason = settings.failover === undefined
    ? "visitors could reach another node, and the cluster has three members or more"
    : 'cell.toml has failover = "automatic"';
  return { isAutomatic: true, reason };
}

/** See `DataSummary.lacksStayUp`. */
export function lacksStayUp({ ports }: Owner, settings: CopySettings): boolean {
  const { stayUp, failover, minCopies } = settings;
  if (stayUp !== undefined || failover !== undefined || minCopies !== undefined) return false;
  const cause = ports.reservationCause({ ...settings, stayUp: true }, false);
  return cause === "two members" || cause === "only public node";
}
