import type { DataPolicy, DataSituation, PolicyKeys } from "../../package/data_policy/mod.ts";

/** The terms on which a worker runs without a lease, because no other node may take over. */
export interface Exemption {
  readonly fence: number;
  /** Whether the worker may confirm its writes by itself. */
  readonly isAlone: boolean;
  /** Whether the lease is left to expire, because no other node exists that could ask for it. @default false */
  readonly letsLapse?: boolean;
}

/** "held": the store has recently renewed this node's lease. "enforced": no worker can outlive that lease, either. */
export type LeaseState = "none" | "held" | "enforced";

/** The length of the lease that a service asks for. "shortest": as short as this machine's stalls allow. */
export type AskedLease = number | "shortest" | "as before";

/** How a copy of a service's data sees the placement and the lease. */
export interface ReplicaSurroundings {
  /** Empty until the cluster's records are loaded. */
  nodeId(): string;
  nodeName(id: string): string;
  /** The nodes that should have a copy, this one included. */
  wantedNodes(count: number, current: readonly string[]): readonly string[];
  /** Whether a node is alive and reports that its copy is current. */
  hasLiveCopy(node: string): boolean;
  /** Whether a node meets the service's conditions, and is not drained. */
  mayRunOn(node: string): boolean;
  /** Like `dataPolicy`, with what this node knows of the cluster. */
  policy(keys: PolicyKeys, situation: Omit<DataSituation, "futileFailover">): DataPolicy;
  /** The node to which a move, a drain or a new condition sends the service, once placement has chosen it. */
  successor(): string | undefined;
  /** The highest epoch in which another node reports that it owns the data; 0 if none does. */
  reportedEpoch(): number;
  /** Whether another node, alive or not, has last reported a copy. */
  hasCopyElsewhere(): boolean;
  /** Whether the cluster has no other node. When that ends, call `Capture.wake`. */
  isOnlyMember(): boolean;
  /** Returns the fencing token, or undefined if this node neither holds the lease nor is exempt from it. */
  fence(): number | undefined;
  leaseState(): LeaseState;
  /** Whether this node neither holds the lease nor is releasing it. */
  isLeaseIdle(): boolean;
  /** Called when one of the replica's public fields may have changed. */
  onChange(): void;
}
