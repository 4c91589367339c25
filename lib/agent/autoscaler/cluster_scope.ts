import { decodeDemand, encodeDemand, type Member, type Outcome } from "./core/mod.ts";
import { decodeRules } from "../../service/scaling_rules/mod.ts";
import { MINUTE } from "../../base/mod.ts";
import { type Fleet, type Plan, scoreOf, sha256OfText } from "../../cluster/fleet/mod.ts";
import { type DeployedServices, scalingModeOf } from "../deployed/mod.ts";
import type { ScalingSettings } from "./effective_policy.ts";
import type { NodePosition, Scope } from "./scaling_scope.ts";

/** A node that could not start its share takes no new instances for this long. */
const BLOCKED_MS = 1 * MINUTE;

interface Own {
  extra: number;
  blockedUntil: number;
  /** The extras of all nodes as the placement has them. */
  told: string;
}

/** The scope of kept services. Demand travels as the fleet's notes, and each node's extras go on top of the fleet's placement. */
export class ClusterScope implements Scope {
  /** Of the services whose load decides. */
  readonly #own = new Map<string, Own>();

  constructor(private readonly fleet: Fleet, private readonly deployed: DeployedServices) {}

  self(): string {
    return this.fleet.session?.core.self.id ?? "";
  }

  names(): string[] {
    return this.fleet.session?.core.names() ?? [];
  }

  settingsOf(service: string): ScalingSettings | undefined {
    const size = this.fleet.desiredState(service)?.size;
    if (size === undefined) return undefined;
    const { keep, isFixed, minReplicas, maxReplicas } = size;
    const { rules } = decodeRules(size.policy);
    if (typeof keep === "number") {
      return { mode: scalingModeOf({ rules }, isFixed), rules, replicas: keep, minReplicas, maxReplicas };
    }
    return { mode: "manual", rules, replicas: this.fleet.plan(service)?.ownShares.size ?? 0, minReplicas, maxReplicas };
  }

  isMeasured(service: string): boolean {
    const size = this.fleet.desiredState(service)?.size;
    if (size === undefined || size.policy.length === 0 || size.isStopped) return false;
    // A starting node does not know the placement yet.
    return this.fleet.session?.core.spreader.isListening === false && this.settingsOf(service)!.mode !== "manual";
  }

  isOnTrial(service: string): boolean {
    return this.fleet.desiredState(service)?.code.phase === "rolling";
  }

  /** After a restart, and after `--auto`, the instances that run here beyond the placement are this node's extras. */
  settle(service: string): void {
    const plan = this.fleet.plan(service);
    if (plan === undefined || plan.size.isFixed) return this.#dropExtras(service);
    if (this.#own.has(service)) return;
    // The instances of a copy that is being taken over are no demand.
    const isFirst = plan.trial !== undefined && plan.releases.length === 1;
    const found = isFirst ? 0 : this.deployed.get(service)?.replicas ?? 0;
    this.#own.set(service, { extra: this.#beyondBase(plan, found), blockedUntil: 0, told: "" });
    this.#tellExtras(service);
  }

  positionOf(service: string): NodePosition {
    const plan = this.fleet.plan(service);
    const own = this.#own.get(service);
    if (plan === undefined) return { members: [], extra: 0, isBlocked: true };
    if (own !== undefined && plan.reports.get(this.self())?.status.attempt?.state === "skipped") {
      own.extra = Math.min(own.extra, this.#beyondBase(plan, this.deployed.get(service)?.replicas ?? 0));
      own.blockedUntil = performance.now() + BLOCKED_MS;
    }
    return {
      members: this.#membersOf(plan),
      extra: own?.extra ?? 0,
      isLive: (node) => this.fleet.session?.core.membership.get(node)?.isLive === true,
      isBlocked: performance.now() < (own?.blockedUntil ?? 0),
    };
  }

  nameOf(node: string): string {
    return this.fleet.session?.core.membership.get(node)?.name ?? node;
  }

  publish(service: string, { record, extra }: Outcome): void {
    if (record !== undefined) this.fleet.note(service, encodeDemand(record));
    const own = this.#own.get(service);
    if (own === undefined) return;
    own.extra = extra;
    this.#tellExtras(service);
  }

  withdraw(service: string): void {
    this.#dropExtras(service);
    if (this.fleet.notes(service).some(({ node }) => node === this.self())) this.fleet.note(service, new Uint8Array());
  }

  /** In the order of the placement's scores, so that ties fall to other nodes for each service. */
  #membersOf({ service, candidates, ownShares, size: { moves } }: Plan): Member[] {
    const demands = new Map(this.fleet.notes(service).map(({ node, bytes }) => [node, decodeDemand(bytes)]));
    const isLeft = (id: string) =>
      !ownShares.has(id) && moves.some(({ node, replicas }) => node === id && replicas === 0);
    return candidates
      .filter(({ id, isLive }) => isLive && !isLeft(id))
      .map((node) => ({ ...node, score: scoreOf(service, node, sha256OfText) }))
      .sort((a, b) => b.score - a.score)
      .map(({ id, capacity }) => ({ node: id, base: ownShares.get(id) ?? 0, capacity, demand: demands.get(id) }));
  }

  #beyondBase({ ownShares }: Plan, replicas: number): number {
    return Math.max(0, replicas - (ownShares.get(this.self()) ?? 0));
  }

  /** The other nodes' extras are those that they have published. */
  #tellExtras(service: string): void {
    const own = this.#own.get(service)!;
    const heard = this.fleet.notes(service).map(({ node, bytes }) => [node, decodeDemand(bytes)?.extra ?? 0] as const);
    const extras = [...new Map([...heard, [this.self(), own.extra]])].filter(([, count]) => count > 0);
    const told = extras.join();
    if (told !== own.told) this.fleet.session?.core.setExtras(service, new Map(extras));
    own.told = told;
  }

  #dropExtras(service: string): void {
    if (this.#own.delete(service)) this.fleet.session?.core.setExtras(service, new Map());
  }
}
