/**
 * Returns a service's data to its home (data_home.ts) after a failover. The home decides, because only it knows for how
 * long it has been well. It writes the record that `cell move` writes, so older nodes take part, and the rules of
 * ownership do not change. That record loses to any concurrent command.
 */
import { DAY, MINUTE, tolerating } from "../../../base/mod.ts";
import { areMutualManagers, moveTargetOf } from "./copy_placement.ts";
import { type Home, type HomeClaim, homeOf, mayBecomeHome, publishHome } from "./data_home.ts";
import type { FleetCore } from "./fleet_core.ts";
import { type MemberNode, obeys, obeysAll } from "./fleet_membership.ts";
import type { Move, NodeStatus, VersionId } from "./record_types.ts";
import type { Plan } from "./service_plan.ts";
import { fitsIntoRecord } from "./signed_record.ts";
import { derivedLineage } from "./size_trial.ts";

/** For how long the home has to be well before a first return. */
export const RETURN_AFTER_MS: number = 2 * MINUTE;
/** Each return doubles the wait for the next, up to about four hours. */
const DOUBLINGS_MAX = 7;
/** After this time without a return, the wait is `RETURN_AFTER_MS` again. */
const RETURNS_COUNTED_MS = 1 * DAY;

/** The dependencies of a `DataReturn`. */
export interface DataReturnOptions {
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

  constructor(private readonly core: FleetCore, private readonly options: DataReturnOptions) {}

  /** `status` is this node's new status. The plan still has the one before. */
  step(plan: Plan, status: NodeStatus | undefined): void {
    const { self, context: { nowMs } } = this.core;
    const home = this.#reviewClaim(plan, status);
    if (this.#isMoveOver(plan, status) && this.#mayMove(plan)) {
      this.#writeMoves(plan, plan.size.moves.filter(({ node }) => node !== self.id));
    }
    const owner = home?.node === self.id ? ownerToRelieve(plan, self, status) : undefined;
    this.#wellSinceMs = owner === undefined ? Infinity : Math.min(this.#wellSinceMs, nowMs);
    this.nextAtMs = Infinity;
    if (home === undefined || owner === undefined || !this.#mayMove(plan)) return;
    const wallMs = Math.floor(this.options.wallMs());
    const returns = wallMs - home.returnedAtMs < RETURNS_COUNTED_MS ? Math.min(home.returns, DOUBLINGS_MAX) : 0;
    const dueAtMs = this.#wellSinceMs + RETURN_AFTER_MS * 2 ** returns;
    if (nowMs < dueAtMs) return void (this.nextAtMs = dueAtMs);
    this.#returnId = this.#writeMoves(plan, [{ node: self.id, replicas: 1 }, { node: owner.id, replicas: 0 }]);
    if (this.#returnId === undefined) return;
    this.#publish(plan, { ...home, returns: returns + 1, returnedAtMs: wallMs });
    this.options.log(`${plan.service}: its data returns from ${owner.name} to this node, which owned it before`);
  }

  /** Makes, renews or withdraws this node's claim. Returns the home as it was before. */
  #reviewClaim(plan: Plan, status: NodeStatus | undefined): Home | undefined {
    const { self, context, extensions } = this.core;
    const isReturning = plan.size.hasCopies && !plan.size.isFailoverManual && plan.releases.length > 0;
    const home = isReturning ? homeOf(plan, extensions, context) : undefined;
    const isHome = isReturning && (home ? home.node === self.id : mayBecomeHome(plan, self, context));
    if (isHome && status?.hasLease && status.copy?.state === "owner" && plan.copies?.candidates[0] === self) {
      const { returns = 0, returnedAtMs = 0 } = home ?? {};
      this.#publish(plan, { epoch: status.copy.epoch, movesId: plan.size.movesId, returns, returnedAtMs });
    } else if (home?.node !== self.id) this.#publish(plan, undefined);
    return home;
  }

  /**
   * Whether the move to this node has to be withdrawn. A return ends if the service fails here. And a node that gives
   * up its copy can no longer report that a move has arrived, so the others would carry the move out again at once.
   */
  #isMoveOver({ size, copies, reports, stranded }: Plan, status: NodeStatus | undefined): boolean {
    const { id } = this.core.self;
    if (copies === undefined || moveTargetOf(size) !== id) return false;
    return reports.get(id)?.status.arrivedBy === size.movesId
      ? status?.copy === undefined
      : size.movesId === this.#returnId && stranded.includes(id);
  }

  /** Whether no roll-out is under way, and all nodes that obey the present records would obey one from this node. */
  #mayMove({ service, code, authors }: Plan): boolean {
    const { self, membership, records } = this.core;
    return code.phase !== "rolling" && records.table.get("size", service)!.body.trial === undefined &&
      obeysAll(self, authors) && membership.values().every((node) => !obeysAll(node, authors) || obeys(node, self));
  }

  /** Returns the new `movesId`; undefined if the service's record has no room for the moves. */
  #writeMoves({ service, size }: Plan, moves: readonly Move[]): VersionId | undefined {
    const [{ records }, lineage] = [this.core, derivedLineage(size)];
    const next = { ...size, ...lineage, moves, movesId: lineage.id };
    if (!fitsIntoRecord(next)) return undefined;
    records.publish(records.draft(service, next, 0, true));
    return next.movesId;
  }

  #publish({ service }: Plan, claim: HomeClaim | undefined): void {
    // Without a free slot the data has no home, and stays where a failover takes it.
    tolerating(["RESOURCE_EXHAUSTED"], () => publishHome(this.core.extensions, service, claim));
  }
}

/**
 * Returns the node that owns the data instead of the home, if the service runs there and the home is in sync. A home
 * whose copy was replaced counts too: the move then makes a copy first.
 */
function ownerToRelieve(plan: Plan, home: MemberNode, status: NodeStatus | undefined): MemberNode | undefined {
  const { copies, reports, size } = plan;
  const owner = reports.get(copies?.candidates[0]?.id ?? "");
  if (owner === undefined || owner.node === home || size.isStopped || copies!.isMoving) return undefined;
  const isInSync = status?.copy === undefined ||
    (status.copy.state === "ready" && status.copy.epoch === owner.status.copy!.epoch);
  const isServing = owner.isFresh && owner.status.hasLease;
  return isServing && isInSync && areMutualManagers(home, owner.node) ? owner.node : undefined;
}
