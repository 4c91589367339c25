import { copyNodesOf, moveTargetOf } from "./copy_placement.ts";
import { fits, type MemberNode, obeys, obeysAll } from "./fleet_membership.ts";
import type { FleetState } from "./fleet_state.ts";
import type { FutileFailover } from "../../package/data_policy/mod.ts";
import { futileFailover } from "./futile_failover.ts";
import { preferredOwnerOf } from "./preferred_owner.ts";
import type { DesiredState, Plan } from "./service_plan.ts";
import { desiredStateOf } from "./service_planner.ts";
import { isPinned, isPinnedTo } from "./pinned_placement.ts";

/** Tells where services and their data belong, by the records that this node accepts. */
export class PlacementView {
  constructor(private readonly core: FleetState) {}

  get selfId(): string {
    return this.core.self.id;
  }

  nameOf(id: string): string | undefined {
    return this.core.membership.get(id)?.name;
  }

  /** The records of a service, without the cost of placing it; undefined for any other name. */
  desiredState(service: string): DesiredState | undefined {
    const desired = desiredStateOf(service, this.core.records);
    return desired?.code.releases.length && this.#counts(desired) ? desired : undefined;
  }

  /** The plan of a service. Undefined for any other service, including one whose first release failed. */
  plan(service: string): Plan | undefined {
    const plan = this.core.plan(service);
    return plan?.releases.length && this.#counts(plan) ? plan : undefined;
  }

  /** Whether placement may choose node `id` for a service. */
  mayRunOn(service: string, id: string): boolean {
    const desired = this.desiredState(service);
    return desired !== undefined && fits(this.core.membership.get(id), desired);
  }

  /** See `futileFailover`, for this node. "unknown" before the other nodes' records have arrived. */
  futileFailover(): FutileFailover | "unknown" | undefined {
    const { spreader, membership, self } = this.core;
    return spreader.isListening ? "unknown" : futileFailover(membership, self.id);
  }

  /**
   * Returns the ids of the `count` nodes that should have a copy of a service's data, starting with this node, the
   * owner. The choice follows `spread`, then prefers the nodes that stay up, and then those in `current`. A missing node
   * stays listed for `replace_after`, and a drained node until another can replace it. The target of a move is added
   * beyond `count`, and so is a node that comes and goes until its replacement is ready.
   *
   * Without a plan, or before the other nodes' records have arrived, the current nodes stay.
   */
  copyNodes(service: string, count: number, current: readonly string[]): readonly string[] {
    const { core } = this;
    const plan = core.spreader.isListening ? undefined : this.plan(service);
    if (plan === undefined) return current;
    const { context } = core;
    // A node keeps its copy if a user has moved the data there, or if the data is going to return there.
    const isChosenOwner = (id: string): boolean =>
      id === moveTargetOf(plan.size) || id === preferredOwnerOf(plan, core.extensions, context)?.node;
    const staysUp = (node: MemberNode): boolean =>
      context.staysUp(node) || (current.includes(node.id) && isChosenOwner(node.id));
    return copyNodesOf(plan, core.self, count, current, { ...context, staysUp });
  }

  /**
   * Whether a service's records concern this node. Those of a service that is pinned to other nodes do not if this node
   * has its own service by that name, or does not manage those nodes and so can only have its own.
   */
  #counts({ service, size, authors }: DesiredState): boolean {
    const { self, records, membership } = this.core;
    if (!obeysAll(self, authors)) return false;
    if (!isPinned(size) || isPinnedTo(size, self.id)) return true;
    const hasOwn = records.table.get("holding", service, self.id)?.body.isByHand === true;
    return !hasOwn &&
      size.pinned.every(({ node }) => !membership.get(node)?.spec || obeys(membership.get(node)!, self));
  }
}
