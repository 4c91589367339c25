import type { Exemption } from "../../fleet/core/mod.ts";
import type { OwnershipPorts } from "./ports.ts";

/** A join, from before the new node gets its certificate until `OwnershipPorts.isAlone` counts that node. */
export interface PendingJoin extends Disposable {
  /** Prepares the join as far as possible. Returns why it has to wait, or undefined once it may go on. */
  prepare(): string | undefined;
}

/**
 * Exempts the `exactly-one` services without `[cell.data]` from their leases while this node is the cluster's only member.
 * Other nodes obey only the lease, so a join waits until each worker is bound by its lease again.
 */
export class LoneNode {
  readonly #joins = new Set<PendingJoin>();

  /** `review` decides anew about all services. */
  constructor(private readonly ports: OwnershipPorts, private readonly review: () => void) {}

  /**
   * Returns the `Decision.exemption` of a service. Its fence comes from a lease, and is stored for a start without the
   * store. The next owner gets a later lease, and so a greater fence.
   */
  exemptionOf(service: string, isChosen: boolean | undefined): Exemption | null | undefined {
    const { leases, loneFences } = this.ports;
    const isAlone = this.ports.isAlone();
    if (isAlone === false || (isChosen === false && leases.isIdle(service))) loneFences.set(service, undefined);
    if (isAlone === false || isChosen === false || this.#joins.size > 0) return null;
    if (isAlone === undefined || isChosen === undefined) return undefined;
    loneFences.set(service, leases.fenceOf(service) ?? loneFences.all.get(service));
    const fence = loneFences.all.get(service);
    return fence === undefined ? null : { fence, isAlone: false };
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
