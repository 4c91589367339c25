import type { CellVersion } from "../../base/mod.ts";
import type { Method } from "../../schema/mod.ts";

/** One method between agents. `params`, `result`, `resultStream` and `idempotent` are on the wire. */
export interface PeerMethod extends Pick<Method, "params" | "result" | "resultStream" | "idempotent"> {
  /** The first version of Cell that answers the method. @default every version that shares a cluster with this one */
  readonly since?: CellVersion;
  /**
   * The permitted callers. "member": any process with a certificate of the cluster. "agent": only a node's agent, since an instance
   * runs code that its agent does not vouch for. "manager": only the agent of a node in this node's `managers`.
   */
  readonly from: "member" | "agent" | "manager";
  /** How long the caller waits for a near node. @default 30 s, and no limit for a method with a stream */
  readonly timeoutMs?: number;
  /**
   * Whether `timeoutMs` is part of this method's wire schema, as in a released version. New methods omit it, so that
   * their timeout can change.
   */
  readonly isTimeoutInSchema?: true;
  /** Gossip needs the method, so the agent answers it even for a node that is too old for the cluster. */
  readonly isGossip?: true;
  /** The call takes or renews a lease, so its timeout does not follow the path: other leases would lapse meanwhile. */
  readonly isLease?: true;
  /** The handler answers at once, so the duration of a call measures the round trip. */
  readonly isInstant?: true;
  /** See `CallOptions.windowBytes`. */
  readonly windowBytes?: number;
}
