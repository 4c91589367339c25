/** The rules for data that is reserved for its owner. `mod.ts` has the order of the transitions. */
import type { Exemption } from "../../fleet/core/mod.ts";
import { dataPolicy } from "../../package/data_policy/mod.ts";
import { isReserved, type OwnerRecord, type Reservation, type StoredRecord } from "./owner_record.ts";
import type { CopyDisk, ReplicaPorts } from "./ports.ts";

/** Returns the reservation that lets a copy own the data without the store. */
export function reservationOf(disk: Pick<CopyDisk, "state" | "isIntact">): Reservation | undefined {
  const { role, reservation } = disk.state ?? {};
  return reservation && (role === "owner" || role === "released") && disk.isIntact() ? reservation : undefined;
}

/** Returns the terms on which the service needs no lease: its data is reserved, or was taken over without the store. */
export function exemptionOf({ disk, settings }: ReplicaPorts): Exemption | undefined {
  const reservation = reservationOf(disk);
  if (reservation === undefined && !disk.state?.isForced) return undefined;
  // A new release's minimum holds before the owner has stored it.
  const { minCopies } = dataPolicy(settings() ?? { copies: 1 }, { waiver: "new" });
  return { fence: disk.state!.fence, isAlone: reservation?.isAlone === true && minCopies === 1 };
}

/**
 * Whether the store still reserves the data for the owner of `own`. The store may have missed the owner's latest epochs,
 * or have been restored since.
 */
export function isStillReserved({ record }: StoredRecord, own: OwnerRecord): boolean {
  return record !== undefined && isReserved(record) && record.owner === own.owner && record.epoch <= own.epoch;
}

/** Whether this node has joined a cluster since it reserved the data. That cluster's store may never have agreed. */
export function isFromEarlierMembership({ disk, nodeId }: ReplicaPorts): boolean {
  const record = disk.state?.reservation?.record;
  if (record === undefined || nodeId() === "") return false;
  return record.inSync.some(({ id, node }) => id === record.owner && node !== nodeId());
}
