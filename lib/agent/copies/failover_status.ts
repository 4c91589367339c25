import { isReserved, type Owner } from "../../data/replication/mod.ts";
import type { PolicyKeys, ReservationCause } from "../../package/data_policy/mod.ts";
import type { FailoverStatus } from "../../service/agent_api/mod.ts";

const REASONS: Record<ReservationCause, (owner: string) => string> = {
  "manual": () => 'cell.toml has failover = "manual"',
  "only copy": (owner) => `only ${owner} has a copy`,
  "two members": () => "the cluster has fewer than three members",
  "only public node": (owner) => `${owner} is the only public node`,
  "cluster away": (owner) => `${owner} has not reached a majority of the store yet`,
};

/** Says whether the data fails over by itself now, and why. `ownName` is the owner's. */
export function failoverStatus({ record, ports }: Owner, settings: PolicyKeys, ownName: string): FailoverStatus {
  const { reservedFor: cause, failover } = ports.policy(settings, {});
  if (isReserved(record)) {
    const otherwise = record.inSync.length === 1 ? "only copy" : "cluster away";
    return { isAutomatic: false, reason: REASONS[cause ?? otherwise](ownName) };
  }
  if (record.hasUnprotected) return { isAutomatic: false, reason: "some files are not protected" };
  if (record.inSync.length === 1) return { isAutomatic: false, reason: "no follower is in sync" };
  if (cause !== undefined) return { isAutomatic: true, reason: "the store has not recorded the change yet" };
  const reason = failover === "unless futile"
    ? "visitors could reach another node, and the cluster has three members or more"
    : 'cell.toml has failover = "automatic"';
  return { isAutomatic: true, reason };
}

/** See `DataSummary.lacksStayUp`. */
export function lacksStayUp({ ports }: Owner, settings: PolicyKeys): boolean {
  const { stayUp, failover, minCopies } = settings;
  if (stayUp !== undefined || failover !== undefined || minCopies !== undefined) return false;
  const cause = ports.policy({ ...settings, stayUp: true }, {}).reservedFor;
  return cause === "two members" || cause === "only public node";
}
