/**
 * Returns a service's data to its preferred owner (preferred_owner.ts) after a failover. The preferred owner decides,
 * because only it knows for how long it has been well. It writes the record that `cell move` writes, so older nodes
 * take part, and the rules of ownership do not change. That record loses to any concurrent command.
 *
 * A move would end a `cell exec` or a long call, so the present owner says while the data is in use, and the return waits.
 */
import { DAY, MINUTE, SECOND, tolerating } from "../../base/mod.ts";
import { areMutualManagers, moveTargetOf } from "./copy_placement.ts";
import type { FleetState } from "./fleet_state.ts";
import {
  mayBePreferred,
  type OwnerClaim,
  type PreferredOwner,
  preferredOwnerOf,
  publishOwnerClaim,
} from "./preferred_owner.ts";
import type { ExtensionType } from "./extensions.ts";
import { mayWriteFor, type MemberNode } from "./fleet_membership.ts";
import { futileFailover } from "./futile_failover.ts";
import type { Move, NodeStatus, VersionId } from "./record_types.ts";
import type { Plan } from "./service_plan.ts";
import { fitsIntoRecord } from "./signed_record.ts";
import { derivedLineage } from "./size_trial.ts";
import type { FleetLeases } from "./supervisor_interface.ts";

/** For how long the preferred owner has to be well before a first return. */
export const RETURN_AFTER_MS: number = 2 * MINUTE;
/** Each return doubles the wait for the next, up to about four hours. */
const DOUBLINGS_MAX = 7;
/** After this time without a return, the wait is `RETURN_AFTER_MS` again. */
const RETURNS_COUNTED_MS = 1 * DAY;
const IN_USE: ExtensionType = { name: "data-in-use", version: 1, signers: "managers" };
/** How often both nodes check whether the data is in use, while a return is ahead. */
const USE_POLL_MS = 1 * SECOND;

/** The dependencies of a `DataReturn`. */
export interface DataReturnOptions {
  readonly leases: FleetLeases;
  wallMs(): number;
  log(line: string): void;
}

/** This node's part in the return of one service's data. */
export class DataReturn {
  /** When the next `step` is due if nothing else triggers one. */
  nextAtMs = Infinity;
  #wellSinceMs = Infinity;
  /** The `movesId` of the last return that this agent has begun. */
  #returnId: VersionId | undefined;

  constructor(private readonly core: FleetState, private readonly options: DataReturnOptions) {}

  /** `status` is this node's new status. The plan still has the one before. */
  step(plan: Plan, status: NodeStatus | undefined): void {
    const { self, context: { nowMs } } = this.core;
    const preferred = this.#reviewClaim(plan, status);
    if (this.#isMoveOver(plan, status) && this.#mayMove(plan)) {
      this.#writeMoves(plan, plan.size.moves.filter(({ node }) => node !== self.id));
    }
    // The target of a move outranks a stand-in, so a target that cannot get the lease would keep the service down.
    const { standIn, copies } = plan;
    if (standIn === self.id && copies?.target !== undefined && copies.target !== self && this.#mayMove(plan)) {
      this.#writeMoves(plan, plan.size.moves.filter(({ node }) => node !== copies.target!.id));
    }
    const owner = preferred?.node === self.id ? ownerToRelieve(plan, self, status) : undefined;
    this.#wellSinceMs = owner === undefined ? Infinity : Math.min(this.#wellSinceMs, nowMs);
    const isToGiveBack = status?.hasLease === true && preferred !== undefined && preferred.node !== self.id &&
      plan.reports.get(preferred.node)?.isFresh === true;
    this.#publishUse(plan, isToGiveBack && this.options.leases.isInUse?.(plan.service) === true);
    this.nextAtMs = isToGiveBack ? nowMs + USE_POLL_MS : Infinity;
    if (preferred === undefined || owner === undefined || !this.#mayMove(plan)) return;
    const wallMs = Math.floor(this.options.wallMs());
    const returns = wallMs - preferred.returnedAtMs < RETURNS_COUNTED_MS
      ? Math.min(preferred.returns, DOUBLINGS_MAX)
      : 0;
    const dueAtMs = this.#wellSinceMs + RETURN_AFTER_MS * 2 ** returns;
    if (nowMs < dueAtMs) return void (this.nextAtMs = dueAtMs);
    if (this.#isInUseOn(owner, plan)) return void (this.nextAtMs = nowMs + USE_POLL_MS);
    this.#returnId = this.#writeMoves(plan, [{ node: self.id, replicas: 1 }, { node: owner.id, replicas: 0 }]);
    if (this.#returnId === undefined) return;
    this.#publish(plan, { ...preferred, returns: returns + 1, returnedAtMs: wallMs });
    this.options.log(`${plan.service}: its data returns from ${owner.name} to this node, which owned it before`);
  }

  /** Makes, renews or withdraws this node's claim. Returns the preferred owner as it was before. */
  #reviewClaim(plan: Plan, status: NodeStatus | undefined): PreferredOwner | undefined {
    const { self, context, extensions } = this.core;
    const isReturning = plan.size.hasCopies && !this.#isReserved(plan) && plan.releases.length > 0;
    const preferred = isReturning ? preferredOwnerOf(plan, extensions, context) : undefined;
    const isPreferred = isReturning && (preferred ? preferred.node === self.id : mayBePreferred(plan, self, context));
    if (isPreferred && status?.hasLease && status.copy?.state === "owner" && plan.copies?.candidates[0] === self) {
      const { returns = 0, returnedAtMs = 0 } = preferred ?? {};
      this.#publish(plan, { epoch: status.copy.epoch, movesId: plan.size.movesId, returns, returnedAtMs });
    } else if (preferred?.node !== self.id) this.#publish(plan, undefined);
    return preferred;
  }

  /** Whether only a command may change the owner. With `stay_up`, a return would make the site depend on another node. */
  #isReserved({ size, copies }: Plan): boolean {
    const owner = copies?.candidates[0];
    if (size.isFailoverManual) return true;
    return size.staysUp && owner !== undefined && futileFailover(this.core.membership, owner.id) !== undefined;
  }

  /**
   * Whether the move to this node has to be withdrawn. A return ends if the service fails here, or gets manual
   * failover. And a node that gives up its copy can no longer report that a move has arrived, so the others would carry
   * the move out again at once.
   */
  #isMoveOver({ size, copies, reports, stranded }: Plan, status: NodeStatus | undefined): boolean {
    const { id } = this.core.self;
    if (copies === undefined || moveTargetOf(size) !== id) return false;
    return reports.get(id)?.status.arrivedBy === size.movesId
      ? status?.copy === undefined
      : size.movesId === this.#returnId && (stranded.includes(id) || size.isFailoverManual);
  }

  /** Whether no roll-out is under way, and all nodes that obey the present records would obey one from this node. */
  #mayMove({ service, code, authors }: Plan): boolean {
    const { self, membership, records } = this.core;
    return code.phase !== "rolling" && records.table.get("size", service)!.body.trial === undefined &&
      mayWriteFor(self, authors, membership);
  }

  /** Returns the new `movesId`; undefined if the service's record has no room for the moves. */
  #writeMoves({ service, size }: Plan, moves: readonly Move[]): VersionId | undefined {
    const { records } = this.core;
    const lineage = derivedLineage(size);
    const next = { ...size, ...lineage, moves, movesId: lineage.id };
    if (!fitsIntoRecord(next)) return undefined;
    records.publish(records.draft(service, next, 0, true));
    return next.movesId;
  }

  #isInUseOn({ id }: MemberNode, { service }: Plan): boolean {
    return this.core.extensions.read(IN_USE, service).some(({ writer }) => writer === id);
  }

  #publishUse({ service }: Plan, isInUse: boolean): void {
    // Without a free slot the return does not wait.
    const payload = Uint8Array.from(isInUse ? [1] : []);
    tolerating(["RESOURCE_EXHAUSTED"], () => this.core.extensions.write(IN_USE, service, payload));
  }

  #publish({ service }: Plan, claim: OwnerClaim | undefined): void {
    // Without a free slot the data stays where a failover takes it.
    tolerating(["RESOURCE_EXHAUSTED"], () => publishOwnerClaim(this.core.extensions, service, claim));
  }
}

/**
 * Returns the node that owns the data instead of the preferred owner, if the service runs there and the preferred owner
 * is in sync. A preferred owner whose copy was replaced counts too: the move then makes a copy first.
 */
function ownerToRelieve(plan: Plan, preferred: MemberNode, status: NodeStatus | undefined): MemberNode | undefined {
  const { copies, reports, size } = plan;
  const owner = reports.get(copies?.candidates[0]?.id ?? "");
  if (owner === undefined || owner.node === preferred || size.isStopped || copies!.isMoving) return undefined;
  const isInSync = status?.copy === undefined ||
    (status.copy.state === "ready" && status.copy.epoch === owner.status.copy!.epoch);
  const isServing = owner.isFresh && owner.status.hasLease;
  return isServing && isInSync && areMutualManagers(preferred, owner.node) ? owner.node : undefined;
}
