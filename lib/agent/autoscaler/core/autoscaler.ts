import { counted, MINUTE } from "../../../base/mod.ts";
import { type Demand, nextRecord } from "./demand_record.ts";
import { DemandMeter, type MeteredInstance } from "./demand_meter.ts";
import type { Decision, Explanation } from "./explanation.ts";
import { burstOf, ReplicaController, TOLERANCE } from "./replica_controller.ts";
import { CALM_MS, LISTEN_MS } from "./timing_constants.ts";
import { type ClusterDemand, clusterDemandOf } from "./cluster_demand.ts";
import { DemandResendSchedule } from "./demand_resend_schedule.ts";
import { type Policy, sumOf } from "./scaling_policy.ts";
import { type Member, runningOn, sharesOf } from "./node_shares.ts";

/** The maximum length of the decision history. */
export const DECISIONS_MAX = 10;

/**
 * How long a node keeps asking for another node's missing demand record. The limit is needed because an older version
 * sends no record for a service whose only scaling rule is `near`.
 */
const ASKING_MS_MAX = 2 * MINUTE;

const STARVED = "calls wait, and the machine has no CPU left to measure them by: add an in_flight_target";

/** The state of one service, as input to an autoscaler tick. */
export interface TickInput
  extends Pick<Demand, "extra" | "weight" | "room" | "isChanging" | "isCrashLooping" | "near"> {
  readonly policy: Policy;
  /** This node's instances that answer calls. */
  readonly instances: readonly MeteredInstance[];
  /** The live nodes that may run the service. This node's own `demand` is not read. */
  readonly members: readonly Member[];
  /** Whether a node that has left `members`, such as a drained one, is still alive. @default false for every node */
  isLive?(node: string): boolean;
  /** The reason if instances have ended since the last tick. @default they were idle */
  readonly whyEnded?: string | undefined;
}

/** The result of a tick. */
export interface Outcome {
  /** The number of instances that this node should run. `extra` is the part beyond what the placement assigns to it. */
  readonly share: number;
  readonly extra: number;
  /** The service has work, so instances without calls must not end as idle. */
  readonly isBusy: boolean;
  /** The instances that serve are too few for the load. */
  readonly isShort: boolean;
  /** The demand record to gossip to the other nodes now, if any. */
  readonly record: Demand | undefined;
  /** The change of the cluster-wide instance count, if any. */
  readonly decision: Decision | undefined;
}

/** Scales one service on one node. */
export class Autoscaler {
  readonly meter = new DemandMeter();
  readonly #controller: ReplicaController;
  /** The desired instance count of the whole cluster. */
  #wanted = 0;
  /** The number of instances that this node ran beyond the placement's count after the last tick. */
  #extra: number | undefined;
  readonly #resends = new DemandResendSchedule();
  #record: Demand | undefined;
  /** The instance count of each node whose demand record was known at the last tick. */
  #heard = new Map<string, number>();
  /** For each node whose demand record is missing, the time since which it has been missing. */
  #unheardSince = new Map<string, number>();
  /** The nodes that had a near replica at the last tick. */
  #nearNodes: readonly string[] = [];
  #decisions: Decision[] = [];
  #last: Omit<Explanation, "wanted" | "decisions"> = { gauges: [], shares: [], notes: [] };
  /** The surplus instances that the last tick left running although this node wants fewer. */
  #tolerated = 0;

  constructor(private readonly node: string, private readonly startedAt: number) {
    this.#controller = new ReplicaController(startedAt);
  }

  /** Measures the demand and decides this node's instance count. Call it every `TICK_MS`. */
  tick(input: TickInput, now: number): Outcome {
    const { policy } = input;
    const own = this.#measure(input, now);
    const placed = input.members.map((one) => one.node === this.node ? { ...one, demand: own } : one);
    // Count a replica that runs near its callers as if the placement had assigned it (`base`), so that scaling by load
    // neither stops nor replaces it.
    const members = placed.map((one) => hasNearReplica(one) ? { ...one, base: 1 } : one);
    // Detect a node that has just become reachable: it has missed this node's demand records.
    const isMeeting = members.some(({ node, demand }) => demand !== undefined && !this.#heard.has(node));
    this.#followNearReplicas(placed, sumOf(members, runningOn), input, now);
    this.#follow(members, input, now);
    const demands = members.flatMap(({ demand }) => demand ?? []);
    const clusterDemand = clusterDemandOf(demands, policy);
    const min = Math.min(policy.max, Math.max(policy.min, sumOf(members, ({ base }) => base)));
    const { count, reason } = this.#controller.decide(this.#wanted, clusterDemand, { ...policy, min }, now);
    const decision = this.#decide(count, reason ?? "", now);
    // Wait for the other nodes' records. Without them, every node would start all missing instances itself.
    const awaitsRecords = own.isAsking && now < this.startedAt + LISTEN_MS;
    const total = awaitsRecords ? sumOf(members, runningOn) : this.#total(members, clusterDemand, policy, now);
    const shares = sharesOf(members, total, policy.max);
    const place = members.findIndex(({ node }) => node === this.node);
    const share = shares[place] ?? 0;
    const extra = this.#extra = share - (members[place]?.base ?? 0);
    const record = nextRecord(this.#record, { ...own, extra, wanted: share === 0 ? 0 : count }, policy);
    const isAskedFor = demands.some(({ isAsking }) => isAsking);
    const isDue = this.#resends.isDue(isMeeting || record !== this.#record, isAskedFor, now);
    this.#record = record;
    this.#tolerated = Math.max(0, total - count);
    const unplaced = total - sumOf(shares, (one) => one);
    this.#last = {
      gauges: clusterDemand.gauges,
      shares: members.map(({ node, demand }, index) => (
        { node, share: shares[index]!, serving: demand?.serving ?? 0, weight: demand?.weight, room: demand?.room }
      )),
      notes: [
        ...decision === undefined && reason !== undefined ? [reason] : [],
        ...notesOf(clusterDemand, unplaced),
        ...isStarved(own, policy) ? [STARVED] : [],
      ],
    };
    return {
      share,
      extra,
      isBusy: clusterDemand.isBusy || clusterDemand.isUnknown,
      isShort: clusterDemand.alarm > (1 + TOLERANCE) * sumOf(demands, ({ serving }) => serving),
      record: isDue ? record : undefined,
      decision,
    };
  }

  /**
   * Returns how many instances to run, at least `base + extra`, when `waiting` callers wake a sleeping service.
   * Only for a service that is deployed on this node alone.
   */
  wake(waiting: number, policy: Policy, own: Record<"base" | "extra" | "room", number>, now: number): number {
    this.#extra = Math.max(own.extra, Math.min(burstOf(waiting, policy) - own.base, own.extra + own.room));
    const count = own.base + this.#extra;
    this.#controller.follow(this.#wanted, count, now);
    this.#decide(count, counted(waiting, "caller waits", "callers wait"), now);
    return count;
  }

  explain(): Explanation {
    const kept = this.#tolerated === 0
      ? []
      : [`this node alone would run ${this.#wanted}; the others have started more`];
    const notes = [...this.#last.notes, ...kept];
    return { ...this.#last, notes, wanted: this.#wanted + this.#tolerated, decisions: this.#decisions };
  }

  /** Returns this node's demand record, as the other nodes will read it. */
  #measure({ policy, instances, members, isLive: _, whyEnded: _why, ...facts }: TickInput, now: number): Demand {
    if (facts.extra < (this.#extra ?? 0)) this.meter.forget();
    const unheard = members.filter(({ node, demand }) => node !== this.node && demand === undefined);
    this.#unheardSince = new Map(unheard.map(({ node }) => [node, this.#unheardSince.get(node) ?? now]));
    const isAsking = this.#unheardSince.values().some((since) => now - since < ASKING_MS_MAX);
    const fresh = { ...this.meter.tick(instances, policy), ...facts, isAsking, wanted: this.#record?.wanted ?? 0 };
    return nextRecord(this.#record, fresh, policy);
  }

  /** Adjusts the desired count when near replicas start or end. `all` is the number of running instances. */
  #followNearReplicas(placed: readonly Member[], all: number, { isLive }: TickInput, now: number): void {
    // Do not count the near replicas of lost nodes as ended, because `#follow` subtracts those nodes' instances from
    // the desired count.
    const before = this.#nearNodes.filter((node) => isLive?.(node) || placed.some((one) => one.node === node)).length;
    this.#nearNodes = placed.filter(hasNearReplica).map(({ node }) => node);
    const change = this.#nearNodes.length - before;
    if (this.#extra === undefined || change === 0) return;
    if (change > 0) return void this.#decide(Math.max(this.#wanted, all), "a replica starts near far callers", now);
    this.#controller.forgetCounts();
    const count = Math.max(this.#wanted + change, Math.min(this.#wanted, all));
    this.#decide(count, "a replica near callers has ended", now);
  }

  /** Adjusts the desired count to external changes: lost and joined nodes, wake-ups, idle exits and commands. */
  #follow(members: readonly Member[], { policy, extra, isLive, whyEnded }: TickInput, now: number): void {
    const before = this.#heard;
    const heard = this.#heard = new Map(
      members.filter(({ demand }) => demand !== undefined).map((member) => [member.node, runningOn(member)]),
    );
    const all = sumOf(members, runningOn);
    if (this.#extra === undefined) return void (this.#wanted = all);
    if (policy.isFixed === true) return;
    const lost = sumOf([...before], ([node, count]) => heard.has(node) || isLive?.(node) ? 0 : count);
    if (lost > 0) {
      // Lower the desired count by the lost nodes' instances instead of replacing them, because their callers may be
      // gone too. If those callers turn to this node, the demand will rise again.
      this.#controller.forgetCounts();
      this.#decide(Math.max(this.#wanted - lost, Math.min(this.#wanted, all)), "nodes were lost", now);
    }
    if ([...heard].some(([node, count]) => count > 0 && !before.has(node))) {
      this.#controller.hold("nodes have joined", now);
      this.#decide(Math.max(this.#wanted, all), "nodes have joined", now);
    }
    if (extra < this.#extra || (all === 0 && lost === 0)) {
      this.#decide(all, whyEnded ?? "no calls for the time of idle_after", now);
    } else if (extra > this.#extra || this.#wanted === 0) {
      const reason = all === policy.min ? `the minimum is ${all}` : "a call or a deploy has started instances";
      this.#decide(Math.max(this.#wanted, all), reason, now);
    }
  }

  /**
   * Returns the instance count to divide among the nodes: the running count, clamped between this node's desired count
   * and the highest of any node. Two nodes that disagree about a weight may both add an instance, and undoing that at
   * once would make the count oscillate.
   */
  #total(members: readonly Member[], { load }: ClusterDemand, { min, max }: Policy, now: number): number {
    const all = sumOf(members, runningOn);
    const others = members.map(({ node, demand }) => node === this.node ? 0 : demand?.wanted ?? 0);
    let least = this.#wanted;
    let most = Math.max(this.#wanted, ...others);
    const { from = 0, to = 0, at = now } = this.#decisions.at(-1) ?? {};
    if (to < from) least = Math.min(least, Math.max(min, 1, Math.ceil(load / (1 + TOLERANCE))));
    if (to > from) most = now - at < CALM_MS ? max : Math.floor(most * (1 + TOLERANCE));
    return Math.min(max, Math.max(least, Math.min(all, most)));
  }

  #decide(to: number, reason: string, at: number): Decision | undefined {
    if (to === this.#wanted) return undefined;
    const decision = { at, from: this.#wanted, to, reason };
    this.#decisions = [...this.#decisions, decision].slice(-DECISIONS_MAX);
    this.#wanted = to;
    return decision;
  }
}

/** Whether a node that the placement did not choose runs, or has announced, a replica to be close to callers. */
function hasNearReplica({ base, demand }: Member): boolean {
  return base === 0 && demand?.near?.replica !== undefined;
}

/** Whether calls queue at instances that cannot reach their CPU target, because the node has too little free CPU. */
function isStarved({ alarm, serving, weight }: Demand, { targets: { cpu, inFlight } }: Policy): boolean {
  if (cpu === undefined || inFlight !== undefined || serving === 0) return false;
  return alarm.inFlight > 2 * serving && Math.max(alarm.cpu, weight) < cpu * serving;
}

function notesOf({ latency, gauges, isUnknown, isCrashLooping }: ClusterDemand, unplaced: number): string[] {
  return [
    ...latency === "waiting"
      ? [`${gauges.at(-1)!.text}, but the instances are not busy: they wait for something, and more would not help`]
      : [],
    ...isUnknown ? ["a metric is unknown, so the number does not shrink"] : [],
    ...isCrashLooping ? ["instances keep crashing, so the number does not grow"] : [],
    ...unplaced > 0 ? [`no node has room for ${unplaced} more`] : [],
  ];
}
