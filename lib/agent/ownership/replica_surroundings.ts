import type { CopyHint, PlacementView, ReplicaSurroundings } from "../../fleet/core/mod.ts";
import { dataPolicy, type FutileFailover } from "../../package/data_policy/mod.ts";
import type { OwnershipPorts } from "./ports.ts";

/** Returns the copies that the other nodes last reported. */
export function otherCopies(service: string, placement: PlacementView | undefined): CopyHint[] {
  return [...placement?.plan(service)?.reports.values() ?? []]
    .filter(({ node }) => node.id !== placement?.selfId).flatMap(({ status }) => status.copy ?? []);
}

/** Returns the surroundings of a service's replica. `onChange` is called when the replica's state has changed. */
export function surroundingsOf(service: string, ports: OwnershipPorts, onChange: () => void): ReplicaSurroundings {
  const { leases, placement, copies } = ports;
  let nodeId = "";
  let published = "";
  return {
    // Fall back to the last known id, because there is no placement while the agent stops.
    nodeId: () => nodeId = placement()?.selfId ?? nodeId,
    nodeName: (id) => placement()?.nameOf(id) ?? id.slice(0, 8),
    wantedNodes: (count, current) => placement()?.copyNodes(service, count, current) ?? current,
    hasLiveCopy: (node) => {
      const report = placement()?.plan(service)?.reports.get(node);
      return report?.isFresh === true && (report.status.copy?.state ?? "behind") !== "behind";
    },
    mayRunOn: (node) => placement()?.mayRunOn(service, node) === true,
    policy: (keys, situation) => dataPolicy(keys, { ...situation, futileFailover: futileFailoverOf(service, ports) }),
    successor: () => {
      const view = placement();
      const { candidates: [chosen] = [], target } = view?.plan(service)?.copies ?? {};
      if (view === undefined || chosen === undefined || chosen.id === view.selfId) return undefined;
      const isSentAway = !view.mayRunOn(service, view.selfId) && view.mayRunOn(service, chosen.id);
      return chosen === target || isSentAway ? chosen.id : undefined;
    },
    reportedEpoch: () =>
      Math.max(0, ...otherCopies(service, placement()).map(({ state, epoch }) => state === "owner" ? epoch : 0)),
    hasCopyElsewhere: () =>
      otherCopies(service, placement()).some(({ epoch, state }) => epoch > 0 && state !== "detached"),
    isOnlyMember: () => ports.isAlone() === true,
    leaseState: () => leases.leaseState(service),
    fence: () => leases.fenceOf(service),
    isLeaseIdle: () => leases.isIdle(service),
    onChange: () => {
      const replica = copies().get(service)?.replica;
      // A dropped replica may still call this while it finishes its last operation.
      if (replica === undefined) return;
      const { hint, mayRun, mustStay, wantsLease, exemption, problem, isPreparing, isLastOwner, owner } = replica;
      const flags = [mayRun, mustStay, wantsLease, isPreparing, isLastOwner, replica.mustAskStore, !owner];
      const state = JSON.stringify([hint, exemption, problem, flags]);
      if (state === published) return;
      published = state;
      onChange();
    },
  };
}

function futileFailoverOf(service: string, { leases, placement, copies }: OwnershipPorts): FutileFailover | undefined {
  const view = placement();
  const futile = view === undefined ? "unknown" : view.futileFailover();
  if (futile !== undefined && futile !== "unknown") return futile;
  const isReserved = copies().get(service)?.disk.state?.reservation !== undefined;
  // Ending a reservation needs the lease, and an owner that waits for it could not drop a lost follower.
  return isReserved && (futile === "unknown" || leases.leaseState(service) === "none") ? "cluster away" : undefined;
}
