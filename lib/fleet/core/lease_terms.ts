/** The terms on which a worker runs without a lease, because no other node may take over. */
export interface Exemption {
  readonly fence: number;
  /** Whether the worker may confirm its writes by itself. */
  readonly isAlone: boolean;
}

/** "held": the store has recently renewed this node's lease. "enforced": no worker can outlive that lease, either. */
export type LeaseState = "none" | "held" | "enforced";

/** The lease that a service's settings ask for. */
export interface AskedLease {
  readonly leaseMs: number;
  /** Whether the worker may be restarted now, to replace a lease of another length. */
  readonly mayReplace: boolean;
}
