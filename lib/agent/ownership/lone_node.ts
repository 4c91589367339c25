import type { LeaseNeed } from "./decision.ts";
import type { OwnershipPorts } from "./ports.ts";

/** A join, from before the new node gets its certificate until `OwnershipPorts.isAlone` counts that node. */
export interface PendingJoin extends Disposable {
  /** Prepares the join as far as possible. Returns why it has to wait, or undefined once it may go on. */
  prepare(): string | undefined;
}

/** How this node stands to a service. "unknown": the members or the plan are not loaded yet. */
type Standing = "one of several" | "not chosen" | "being joined" | "unknown" | "alone";

/**
 * Exempts the `exactly-one` services without `[cell.data]` from their leases while this node is the cluster's only member.
 * Other nodes obey only the lease, so a join waits until each worker is bound by its lease again.
 */
export class LoneNode {
  readonly #joins = new Set<PendingJoin>();

  /** `review` decides anew about all services. */
  constructor(private readonly ports: OwnershipPorts, private readonly review: () => void) {}

  /**
   * Stores or deletes a service's fence, for a start without the store. The fence comes from a lease, so the next owner
   * gets a greater one.
   */
  keepFence(service: string, isChosen: boolean | undefined): void {
    const { leases, loneFences } = this.ports;
    const standing = this.#standing(isChosen);
    if (standing === "alone") loneFences.set(service, leases.fenceOf(service) ?? loneFences.all.get(service));
    // A join has to wait for a worker that still drains, and finds it by its fence.
    const isOver = standing === "one of several" || (standing === "not chosen" && leases.isIdle(service));
    if (isOver) loneFences.set(service, undefined);
  }

  /** Returns whether a service's worker needs the lease. Call `keepFence` first. */
  needOf(service: string, isChosen: boolean | undefined): LeaseNeed {
    const standing = this.#standing(isChosen);
    if (standing === "unknown") return { kind: "as before" };
    const fence = standing === "alone" ? this.ports.loneFences.all.get(service) : undefined;
    return fence === undefined ? { kind: "lease" } : { kind: "exempt", exemption: { fence, isAlone: false } };
  }

  /** Begins a join. If it is disposed of while this node is still alone, the exemptions return. */
  beginJoin(): PendingJoin {
    const join: PendingJoin = {
      prepare: () => this.#prepare(join),
      [Symbol.dispose]: () => {
        this.#joins.delete(join);
        this.review();
      },
    };
    return join;
  }

  #standing(isChosen: boolean | undefined): Standing {
    const isAlone = this.ports.isAlone();
    if (isAlone === false) return "one of several";
    if (isChosen === false) return "not chosen";
    if (this.#joins.size > 0) return "being joined";
    return isAlone === undefined || isChosen === undefined ? "unknown" : "alone";
  }

  #prepare(join: PendingJoin): string | undefined {
    const { leases, loneFences } = this.ports;
    const services = [...loneFences.all.keys()].filter((service) => !leases.isIdle(service));
    // Ending an exemption without a lease would stop the service.
    const unleased = services.find((service) => leases.leaseState(service) === "none");
    if (unleased !== undefined) {
      return `${unleased} is exactly-one, so it needs a lease before there is a second node, and the store ` +
        "has granted none yet. See cell consensus members on its node, and try again";
    }
    if (!this.#joins.has(join)) {
      this.#joins.add(join);
      this.review();
    }
    const unbound = services.find((service) => leases.leaseState(service) !== "enforced");
    return unbound && `${unbound} is exactly-one, and its instance has not accepted a lease. ` +
        `Try again, or first run on its node: cell restart ${unbound}`;
  }
}
