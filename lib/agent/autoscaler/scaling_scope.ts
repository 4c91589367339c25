import type { CallsByNode } from "../../service/agent_api/mod.ts";
import type { Member, NearRecord, Outcome } from "./core/mod.ts";
import { ALWAYS_ALL, type DeployedServices, scalingModeOf } from "../deployed/mod.ts";
import type { ScalingSettings } from "./effective_policy.ts";

/** This node's state and its peers, as input to one service's autoscaler. */
export interface NodePosition {
  readonly members: readonly Member[];
  /** The number of instances that this node runs beyond the placement's count (`Member.base`). */
  readonly extra: number;
  /** This node has failed to start instances lately, for reasons of its own. */
  readonly isBlocked: boolean;
  /** See `TickInput.isLive`. */
  isLive?(node: string): boolean;
  /** This node's callers and near replica. Set only for a service with `near`. */
  readonly near?: NearRecord | undefined;
  /** Whether this node's instance must not sleep. @default false */
  readonly staysAwake?: boolean;
  /** The replicas of missing nodes that the placement still waits for, and that nothing may replace meanwhile. @default 0 */
  readonly awaited?: number;
}

/** The state of a service on this node at a tick. */
export interface LocalFacts {
  /** The supervisor's target instance count. */
  readonly target: number;
  /** The further instances that this node has memory for. */
  readonly room: number;
}

/** The set of nodes across which a service scales: this node alone, or all nodes that may run a service. */
export interface Scope {
  /** This node's key among the members. */
  self(): string;
  names(): readonly string[];
  /** Returns the scaling settings of a service; undefined if it belongs to another scope. */
  settingsOf(service: string): ScalingSettings | undefined;
  /** Whether the autoscaler should measure the service: it has scaling rules and is allowed to run. */
  isMeasured(service: string): boolean;
  /** Whether the service is deployed on this node, and no other node may run it. */
  isAlone(service: string): boolean;
  /** Whether a deploy is in progress that a violated scaling rule can still fail. */
  isOnTrial(service: string): boolean;
  /** Updates the scope's state for a measured service whose settings may have changed. */
  settle?(service: string): void;
  /** Returns this node's position among the service's nodes. Call it once per tick. */
  positionOf(service: string, local: LocalFacts): NodePosition;
  /** Records a worker's call counts, by calling node. */
  onCalls?(service: string, callers: CallsByNode): void;
  /** The scope's own lines for `cell scale --why`. */
  notesOf?(service: string): string[];
  /** The name of another node. */
  nameOf?(node: string): string;
  /** Makes the outcome of a tick known to the other nodes, and to the cluster's placement. */
  publish?(service: string, outcome: Pick<Outcome, "record" | "extra">): void;
  /** Drops the state of a service that is no longer autoscaled. */
  withdraw?(service: string): void;
}

const SELF = "self";

/** The scope of services that were deployed to this node only. It publishes nothing to other nodes. */
export class NodeScope implements Scope {
  constructor(private readonly deployed: DeployedServices) {}

  self(): string {
    return SELF;
  }

  names(): string[] {
    return this.deployed.all().map(({ name }) => name);
  }

  settingsOf(service: string): ScalingSettings | undefined {
    const stored = this.deployed.get(service);
    if (stored === undefined) return undefined;
    const { replicas, minReplicas, maxReplicas } = stored;
    return {
      mode: scalingModeOf(stored),
      rules: stored.rules,
      replicas,
      minReplicas: minReplicas === ALWAYS_ALL ? undefined : minReplicas,
      maxReplicas,
    };
  }

  isMeasured(service: string): boolean {
    const stored = this.deployed.get(service);
    return stored !== undefined && !stored.stopped && scalingModeOf(stored) !== "manual";
  }

  isAlone(): boolean {
    return true;
  }

  isOnTrial(): boolean {
    return true;
  }

  positionOf(_service: string, { target }: LocalFacts): NodePosition {
    return { members: [{ node: SELF, base: 0, capacity: 1, demand: undefined }], extra: target, isBlocked: false };
  }
}
