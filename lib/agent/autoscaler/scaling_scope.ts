import type { Member, Outcome } from "./core/mod.ts";
import { ALWAYS_ALL, type DeployedServices, scalingModeOf } from "../deployed/mod.ts";
import type { ScalingSettings } from "./effective_policy.ts";

/** This node's position among the nodes of a service. */
export interface NodePosition {
  readonly members: readonly Member[];
  /** This node's instances beyond its base. */
  readonly extra: number;
  /** This node has failed to start instances lately, for reasons of its own. */
  readonly isBlocked: boolean;
  /** See `TickInput.isLive`. */
  isLive?(node: string): boolean;
}

/** The nodes that share a service's number: this one alone, or all that may hold a kept service. */
export interface Scope {
  /** This node's key among the members. */
  self(): string;
  names(): readonly string[];
  /** Undefined for a service of another scope. */
  settingsOf(service: string): ScalingSettings | undefined;
  /** Whether the service has rules, and may run. */
  isMeasured(service: string): boolean;
  /** Whether a deploy that goes on may still fail for the service's rules. */
  isOnTrial(service: string): boolean;
  /** The settings of a measured service may have changed. */
  settle(service: string): void;
  /** `target` is the supervisor's number. */
  positionOf(service: string, target: number): NodePosition;
  nameOf(node: string): string;
  /** Makes the outcome of a tick known to the other nodes, and to the cluster's placement. */
  publish(service: string, outcome: Outcome): void;
  /** The service is no longer scaled. */
  withdraw(service: string): void;
}

const SELF = "self";

/** The scope of services that were deployed on this node by hand. Nobody else has to hear of them. */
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

  isOnTrial(): boolean {
    return true;
  }

  settle(): void {}

  positionOf(_service: string, target: number): NodePosition {
    return { members: [{ node: SELF, base: 0, capacity: 1, demand: undefined }], extra: target, isBlocked: false };
  }

  nameOf(node: string): string {
    return node;
  }

  publish(): void {}

  withdraw(): void {}
}
