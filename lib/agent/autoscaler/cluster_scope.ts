import {
  beyondPlacement,
  decodeDemand,
  encodeDemand,
  type Member,
  type NearRecord,
  type Outcome,
  shortId,
} from "./core/mod.ts";
import type { CallsByNode, Coordinates } from "../../service/agent_api/mod.ts";
import { decodeRules, hasLoadRule } from "../../service/scaling_rules/mod.ts";
import { MINUTE, sum } from "../../base/mod.ts";
import { type Fleet, type Plan, scoreOf, sha256OfText } from "../../fleet/mod.ts";
import { type DeployedServices, scalingModeOf } from "../deployed/mod.ts";
import { effectivePolicy, type ScalingSettings } from "./effective_policy.ts";
import { nearNotesOf, nearReasonOf, NearReplicas } from "./near_replicas.ts";
import { NodeDistances } from "./node_distances.ts";
import type { LocalFacts, NodePosition, Scope } from "./scaling_scope.ts";

/** How long a node gets no new instances of a service after it failed to start the ones assigned to it. */
const BLOCKED_MS = 1 * MINUTE;
/** How long a pinned service's first release, which has no trial, fails on a violated rule. Later the rule is ignored. */
const FIRST_START_MS = 1 * MINUTE;

interface Own {
  extra: number;
  blockedUntil: number;
  /** The extra instances of all nodes as last passed to the placement, serialized for comparison. */
  told: string;
  /** Manages this node's near replica. Set only for a service with `near`. */
  near?: NearReplicas | undefined;
}

/**
 * Autoscales the cluster's services. Each node gossips its measured load, and
 * runs extra instances in addition to those that the placement assigns to it.
 */
export class ClusterScope implements Scope {
  /** This node's state for each autoscaled service. */
  readonly #own = new Map<string, Own>();

  constructor(
    private readonly fleet: Fleet,
    private readonly deployed: DeployedServices,
    private readonly coordinates: () => Coordinates["nodes"],
    private readonly log: (line: string) => void,
  ) {}

  self(): string {
    return this.fleet.view?.self.id ?? "";
  }

  names(): string[] {
    return this.fleet.view?.names() ?? [];
  }

  settingsOf(service: string): ScalingSettings | undefined {
    const size = this.fleet.desiredState(service)?.size;
    if (size === undefined) return undefined;
    const { keep, isFixed, minReplicas, maxReplicas } = size;
    const { rules } = decodeRules(size.policy);
    if (typeof keep === "number") {
      return { mode: scalingModeOf({ rules }, isFixed), rules, replicas: keep, minReplicas, maxReplicas };
    }
    const { fleet } = this;
    return {
      mode: "manual",
      rules,
      // Only a report reads the count, which costs a plan. The supervisor reads the rules at each of its steps.
      get replicas(): number {
        return fleet.plan(service)?.ownShares.size ?? 0;
      },
      minReplicas,
      maxReplicas,
    };
  }

  isMeasured(service: string): boolean {
    const size = this.fleet.desiredState(service)?.size;
    if (size === undefined || size.policy.length === 0 || size.isStopped) return false;
    // A starting node does not know the placement yet.
    return this.fleet.view?.isListening === false && this.settingsOf(service)!.mode !== "manual";
  }

  isAlone(service: string): boolean {
    const pinned = this.fleet.desiredState(service)?.size.pinned;
    return pinned?.length === 1 && pinned[0]!.node === this.self();
  }

  isOnTrial(service: string): boolean {
    const { code, size } = this.fleet.desiredState(service) ?? {};
    const first = code?.lastNumber === 1 && size!.pinned.length > 0 ? code.releases[0] : undefined;
    return code?.phase === "rolling" || (first !== undefined && Date.now() - first.createdAtMs < FIRST_START_MS);
  }

  /**
   * Initializes this node's scaling state for a service, after an agent restart or `cell scale --auto`. Instances that
   * run here beyond the placement's count become this node's extra instances.
   */
  settle(service: string): void {
    const plan = this.fleet.plan(service);
    if (plan === undefined || plan.size.isFixed) return this.#dropExtras(service);
    if (this.#own.has(service)) return;
    // While the service's first cluster-wide release rolls out, do not count the instances of an earlier service of the
    // node's own as extra instances that the load needs.
    const isFirst = plan.trial !== undefined && plan.releases.length === 1;
    const found = isFirst ? 0 : this.deployed.get(service)?.replicas ?? 0;
    this.#own.set(service, { extra: this.#beyondBase(plan, found), blockedUntil: 0, told: "" });
    this.#tellExtras(service);
  }

  positionOf(service: string, { room }: LocalFacts): NodePosition {
    const plan = this.fleet.plan(service);
    const own = this.#own.get(service);
    if (plan === undefined) return { members: [], extra: 0, isBlocked: true };
    if (own !== undefined && plan.reports.get(this.self())?.status.attempt?.state === "skipped") {
      own.extra = Math.min(own.extra, this.#beyondBase(plan, this.deployed.get(service)?.replicas ?? 0));
      own.blockedUntil = performance.now() + BLOCKED_MS;
    }
    const members = this.#membersOf(plan);
    const near = own && this.#followCallers(plan, own, members, room);
    return {
      members,
      near,
      staysAwake: own?.near?.staysAwake === true,
      // If the service has a load target, the autoscaler may replace the replicas of absent nodes at once. If it has
      // only the `near` setting, those replicas are awaited until `replace_after` has passed.
      awaited: hasLoadRule(this.settingsOf(service)!.rules)
        ? 0
        : sum([...plan.ownShares].map(([node, share]) => plan.live.includes(node) ? 0 : share)),
      extra: own?.extra ?? 0,
      isLive: (node) => this.fleet.view?.node(node)?.isLive === true,
      isBlocked: performance.now() < (own?.blockedUntil ?? 0),
    };
  }

  onCalls(service: string, callers: CallsByNode): void {
    this.#own.get(service)?.near?.onCalls(callers, (node) => this.fleet.view?.node(node) !== undefined);
  }

  notesOf(service: string): string[] {
    const plan = this.fleet.plan(service);
    const settings = this.settingsOf(service);
    if (plan === undefined || settings === undefined || this.#own.get(service)?.near === undefined) return [];
    return nearNotesOf(plan, this.#membersOf(plan), this.#distances(), effectivePolicy(settings, new Date()).max);
  }

  /** The reasons for a service's near replicas, by the id of their node. */
  nearReasons(service: string): Map<string, string> {
    const plan = this.#own.get(service)?.near && this.fleet.plan(service);
    if (plan === undefined) return new Map();
    const distances = this.#distances();
    return new Map(
      this.#membersOf(plan).flatMap((member) => {
        const reason = nearReasonOf(member, distances);
        return reason === undefined ? [] : [[member.node, reason] as const];
      }),
    );
  }

  nameOf(node: string): string {
    return this.fleet.view?.node(node)?.name ?? node;
  }

  publish(service: string, { record, extra }: Pick<Outcome, "record" | "extra">): void {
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

  /**
   * Starts or stops this node's near replica, an extra instance close to distant callers. Returns the record to
   * publish, or undefined for a service without the `near` setting.
   */
  #followCallers(plan: Plan, own: Own, members: readonly Member[], room: number): NearRecord | undefined {
    const settings = this.settingsOf(plan.service)!;
    const { nearMs } = settings.rules;
    if (nearMs === undefined) return own.near = undefined;
    const near = own.near ??= new NearReplicas(this.self());
    const before = near.record?.replica;
    // A node that fails to start the service gives up its near replica (the instance that it runs for nearby callers).
    // During a roll-out it keeps the replica, because the other nodes need its failure report to undo the release.
    const isFailing = plan.trial === undefined && plan.failure === undefined &&
      plan.reports.get(this.self())?.status.attempt?.release === plan.releases[0]?.id &&
      plan.reports.get(this.self())?.status.attempt?.state === "failed";
    if (before !== undefined && isFailing) own.blockedUntil = performance.now() + BLOCKED_MS;
    const distances = this.#distances();
    const { max } = effectivePolicy(settings, new Date());
    const isBlocked = performance.now() < own.blockedUntil;
    const facts = { nearMs, max, members, distances, extra: own.extra, room, isBlocked };
    const record = near.tick(plan, facts, performance.now());
    if (record.replica?.state === "running" && before?.state !== "running") {
      // If this node already runs extra instances because of the load, one of them now counts as its near replica
      // instead.
      own.extra = Math.max(0, own.extra - 1);
      this.log(`${plan.service}: ${distances.describe(shortId(this.self()), record.replica.cause)}`);
    }
    return record;
  }

  #distances(): NodeDistances {
    const coordinates = new Map(this.coordinates().map(({ nodeId, coordinate }) => [nodeId, coordinate]));
    return new NodeDistances(
      this.fleet.nodes().map(({ id, name, region, zone }) => (
        { id, name, region, zone, coordinate: coordinates.get(id) }
      )),
    );
  }

  /**
   * Returns the nodes that may run the service, ordered by placement score, so that each service breaks ties
   * differently.
   */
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

  /**
   * Passes the extra instances of all nodes to the placement. The counts of other nodes come from their published
   * records.
   */
  #tellExtras(service: string): void {
    const own = this.#own.get(service)!;
    const heard = this.fleet.notes(service)
      .map(({ node, bytes }) => [node, beyondPlacement(decodeDemand(bytes) ?? { extra: 0 })] as const);
    const ownCount = beyondPlacement({ extra: own.extra, near: own.near?.record });
    const extras = [...new Map([...heard, [this.self(), ownCount]])].filter(([, count]) => count > 0);
    const told = extras.join();
    if (told !== own.told) this.fleet.view?.setExtras(service, new Map(extras));
    own.told = told;
  }

  #dropExtras(service: string): void {
    if (this.#own.delete(service)) this.fleet.view?.setExtras(service, new Map());
  }
}
