/**
 * The _home_ of a service's data is the node that owned it before a failover. That node says so in an extension record,
 * which keeps the owners in between from taking themselves for the home.
 */
import { ByteReader, ByteWriter, ifWellFormed } from "../../../base/mod.ts";
import { highestEpoch, moveTargetOf } from "./copy_placement.ts";
import type { Extensions, ExtensionType } from "./extensions.ts";
import { type MemberNode, unfitness } from "./fleet_membership.ts";
import type { VersionId } from "./record_types.ts";
import type { Plan, PlanContext } from "./service_plan.ts";

const DATA_HOME: ExtensionType = { name: "data-home", version: 1, signers: "managers" };
/** A failover raises the epoch by one. New data and `cell data takeover` raise it by at least this much. */
const NEW_HISTORY_EPOCHS = 1000;

/** A node's statement that it is the home of a service's data. */
export interface HomeClaim {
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
export interface Home extends HomeClaim {
  readonly node: string;
}

/** Publishes this node's claim, or withdraws it. Throws like `Extensions.write`. */
export function publishHome(extensions: Extensions, service: string, claim: HomeClaim | undefined): void {
  const payload = claim &&
    new ByteWriter().uint53(claim.epoch).hex(claim.movesId).uint8(claim.returns).uint48(claim.returnedAtMs).finish();
  extensions.write(DATA_HOME, service, payload ?? new Uint8Array());
}

/** Returns the latest claim that no move, drain, change of `where` or takeover has ended. */
export function homeOf(plan: Plan, extensions: Extensions, context: PlanContext): Home | undefined {
  const { service, size, reports, copies } = plan;
  const holds = ({ node, epoch, movesId }: Home): boolean =>
    fits(plan, context.membership.get(node)) && highestEpoch(reports.values()) - epoch < NEW_HISTORY_EPOCHS &&
    ((moveTargetOf(size) ?? node) === node || (movesId === size.movesId && copies?.target === undefined));
  return extensions.read(DATA_HOME).filter(({ body }) => body.key === service)
    .flatMap(({ writer, body }) => ifWellFormed(() => ({ node: writer, ...readClaim(body.payload) })) ?? [])
    .filter(holds).sort((one, other) => other.epoch - one.epoch)[0];
}

/** Whether an owner may become the home: it fits, and no move to another node is outstanding. */
export function mayBecomeHome(plan: Plan, owner: MemberNode, { membership }: PlanContext): boolean {
  const target = moveTargetOf(plan.size) ?? owner.id;
  const hasArrived = plan.reports.get(target)?.status.arrivedBy === plan.size.movesId;
  return fits(plan, owner) && (target === owner.id || hasArrived || !fits(plan, membership.get(target)));
}

function fits({ size, authors }: Plan, node: MemberNode | undefined): boolean {
  return node !== undefined && unfitness(node, size.where, authors) === undefined;
}

function readClaim(payload: Uint8Array): HomeClaim {
  const reader = new ByteReader(payload);
  return {
    epoch: reader.uint53("the epoch"),
    movesId: reader.hex(8, "the moves"),
    returns: reader.uint8("the returns"),
    returnedAtMs: reader.uint48("the last return"),
  };
}
