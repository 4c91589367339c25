/**
 * The _preferred owner_ of a service's data is the node that owned it before a failover. That node says so in an
 * extension record, which keeps the owners in between from taking themselves for the preferred owner.
 */
import { ByteReader, ByteWriter, ifWellFormed } from "../../base/mod.ts";
import { moveTargetOf } from "./copy_placement.ts";
import type { Extensions, ExtensionType } from "./extensions.ts";
import { fits, type MemberNode } from "./fleet_membership.ts";
import type { VersionId } from "./record_types.ts";
import { type ChoiceContext, highestEpoch, type Plan, type PlanContext } from "./service_plan.ts";

const PREFERRED_OWNER: ExtensionType = { name: "preferred-owner", version: 1, signers: "managers" };
/** A failover raises the epoch by one. New data and `cell data takeover` raise it by at least this much. */
const NEW_HISTORY_EPOCHS = 1000;

/** A node's statement that it is the preferred owner of a service's data. */
export interface OwnerClaim {
  /** The last epoch in which the node owned the data. */
  readonly epoch: number;
  /** The service's `movesId` at that time. */
  readonly movesId: VersionId;
  /** The number of returns in a row that have followed each other closely. */
  readonly returns: number;
  /** When the last return began, by the node's wall clock. */
  readonly returnedAtMs: number;
}

/** A claim with the id of its node. */
export interface PreferredOwner extends OwnerClaim {
  readonly node: string;
}

/** Publishes this node's claim, or withdraws it. Throws like `Extensions.write`. */
export function publishOwnerClaim(extensions: Extensions, service: string, claim: OwnerClaim | undefined): void {
  const payload = claim &&
    new ByteWriter().uint53(claim.epoch).hex(claim.movesId).uint8(claim.returns).uint48(claim.returnedAtMs).finish();
  extensions.write(PREFERRED_OWNER, service, payload ?? new Uint8Array());
}

/** Returns the latest claim that no move, drain, change of `where` or takeover has ended. */
export function preferredOwnerOf(plan: Plan, extensions: Extensions, context: PlanContext): PreferredOwner | undefined {
  const { service, size, reports, copies } = plan;
  const holds = ({ node, epoch, movesId }: PreferredOwner): boolean =>
    fits(context.membership.get(node), plan) && highestEpoch(reports.values()) - epoch < NEW_HISTORY_EPOCHS &&
    ((moveTargetOf(size) ?? node) === node || (movesId === size.movesId && copies?.target === undefined));
  return extensions.read(PREFERRED_OWNER, service)
    .flatMap(({ writer, body }) => ifWellFormed(() => ({ node: writer, ...readClaim(body.payload) })) ?? [])
    .filter(holds).sort((one, other) => other.epoch - one.epoch)[0];
}

/**
 * Whether an owner may become the preferred owner: it fits, and no move to another node is outstanding. A laptop counts
 * only if the data was moved there, since its next sleep would cause another failover.
 */
export function mayBePreferred(plan: Plan, owner: MemberNode, { membership, staysUp }: ChoiceContext): boolean {
  if (!staysUp(owner) && moveTargetOf(plan.size) !== owner.id) return false;
  const target = moveTargetOf(plan.size) ?? owner.id;
  const hasArrived = plan.reports.get(target)?.status.arrivedBy === plan.size.movesId;
  return fits(owner, plan) && (target === owner.id || hasArrived || !fits(membership.get(target), plan));
}

function readClaim(payload: Uint8Array): OwnerClaim {
  const reader = new ByteReader(payload);
  return {
    epoch: reader.uint53("the epoch"),
    movesId: reader.hex(8, "the moves"),
    returns: reader.uint8("the returns"),
    returnedAtMs: reader.uint48("the last return"),
  };
}
