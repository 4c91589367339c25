import { type Demand, nextRecord } from "./demand.ts";
import { DemandMeter, type MeteredInstance } from "./demand_meter.ts";
import type { Decision, Explanation } from "./explanation.ts";
import { Governor } from "./governor.ts";
import { LISTEN_MS } from "./scaling_pace.ts";
import { type Reading, readingOf } from "./reading.ts";
import { type Policy, sumOf } from "./scaling_policy.ts";
import { type Member, runningOn, sharesOf } from "./shares.ts";

/** So many decisions are remembered. */
export const DECISIONS_MAX = 10;

/** The facts of one service that a look needs. */
export interface Situation extends Pick<Demand, "running" | "weight" | "room" | "isChanging" | "isCrashLooping"> {
  readonly policy: Policy;
  /** This node's instances that answer calls. */
  readonly instances: readonly MeteredInstance[];
  /** The live nodes that may run the service, this one among them. Its own `demand` is not read. */
  readonly members: readonly Member[];
}

/** The result of a look. */
export interface Outcome {
  /** The instances that this node shall run. */
  readonly share: number;
  /** The service has work, so instances without calls must not end as idle. */
  readonly isBusy: boolean;
  /** The record to publish; undefined while the last one holds. */
  readonly record: Demand | undefined;
  /** The change of the cluster's number, if there is one. */
  readonly decision: Decision | undefined;
}

/** Scales one service on one node. */
export class Autoscaler {
  readonly meter = new DemandMeter();
  readonly #governor: Governor;
  /** The cluster's number. */
  #wanted = 0;
  /** This node's share after the last look. */
  #share: number | undefined;
  #record: Demand | undefined;
  /** The instances of each node that had a record at the last look. */
  #heard = new Map<string, number>();
  #decisions: Decision[] = [];
  #last: Omit<Explanation, "wanted" | "decisions"> = { gauges: [], shares: [], notes: [] };

  constructor(private readonly node: string, private readonly startedAt: number) {
    this.#governor = new Governor(startedAt);
  }

  /** To be called every `LOOK_MS`. */
  look(situation: Situation, now: number): Outcome {
    const { policy, running, weight, room, isChanging, isCrashLooping } = situation;
    if (running < (this.#share ?? 0)) this.meter.forget();
    const measured = this.meter.look(situation.instances, policy);
    const fresh = { ...measured, running, weight, room, isChanging, isCrashLooping, wanted: this.#record?.wanted ?? 0 };
    // This node reads its own demand as the others will.
    const own = nextRecord(this.#record, fresh, policy);
    const members = situation.members.map((one) => one.node === this.node ? { ...one, demand: own } : one);
    this.#follow(members, running, now);
    const reading = readingOf(members.flatMap(({ demand }) => demand ?? []), policy);
    const min = Math.min(policy.max, Math.max(policy.min, sumOf(members, ({ base }) => base)));
    const { count, reason } = this.#governor.rule(this.#wanted, reading, { ...policy, min }, now);
    const decision = this.#decide(count, reason ?? "", now);
    // Without the others' records every node would take the whole gap for its own.
    const isDeaf = now < this.startedAt + LISTEN_MS && members.some(({ demand }) => demand === undefined);
    const total = isDeaf ? sumOf(members, runningOn) : this.#total(members, policy);
    const shares = sharesOf(members, total, policy.max);
    const share = this.#share = shares[members.findIndex(({ node }) => node === this.node)] ?? 0;
    const record = nextRecord(this.#record, { ...own, running: share, wanted: share === 0 ? 0 : count }, policy);
    const isNews = record !== this.#record;
    this.#record = record;
    const unplaced = total - sumOf(shares, (one) => one);
    this.#last = {
      gauges: reading.gauges,
      shares: members.map(({ node, demand }, index) => (
        { node, share: shares[index]!, serving: demand?.serving ?? 0, weight: demand?.weight, room: demand?.room }
      )),
      notes: [...decision === undefined && reason !== undefined ? [reason] : [], ...notesOf(reading, unplaced)],
    };
    // Other nodes would replace an instance that ends as idle while they want it.
    const isBusy = reading.isBusy || reading.isUnknown || (count > 1 && count > share);
    return { share, isBusy, record: isNews ? record : undefined, decision };
  }

  /** Callers wait on this node for a service without instances: the number to start here, at least `running`. */
  wake(
    waiting: number,
    { policy, running, room }: Pick<Situation, "policy" | "running" | "room">,
    now: number,
  ): number {
    const others = sumOf([...this.#heard], ([node, count]) => node === this.node ? 0 : count);
    const max = Math.min(policy.max - others, running + room);
    const share = this.#governor.wake(running, waiting, { ...policy, max }, now);
    if (share === this.#share) return share;
    this.#share = share;
    this.#decide(others + share, `${waiting} ${waiting === 1 ? "caller waits" : "callers wait"}`, now);
    return share;
  }

  explain(): Explanation {
    return { ...this.#last, wanted: this.#wanted, decisions: this.#decisions };
  }

  /** Takes in the changes that this autoscaler has not made: lost and found nodes, calls, idleness, commands. */
  #follow(members: readonly Member[], running: number, now: number): void {
    const before = this.#heard;
    const heard = this.#heard = new Map(
      members.filter(({ demand }) => demand !== undefined).map((member) => [member.node, runningOn(member)]),
    );
    const all = sumOf(members, runningOn);
    if (this.#share === undefined) return void (this.#wanted = all);
    const lost = sumOf([...before], ([node, count]) => heard.has(node) ? 0 : count);
    if (lost > 0) {
      // Their callers may be lost with them. If they come here instead, the demand shows it.
      this.#governor.forgetCounts();
      this.#decide(Math.max(this.#wanted - lost, Math.min(this.#wanted, all)), "nodes were lost", now);
    }
    if ([...heard].some(([node, count]) => count > 0 && !before.has(node))) {
      this.#governor.hold("nodes have joined", now);
      this.#decide(Math.max(this.#wanted, all), "nodes have joined", now);
    }
    if (running < this.#share || (all === 0 && lost === 0)) {
      this.#decide(all, "idleness or a command has ended instances", now);
    } else if (running > this.#share || this.#wanted === 0) {
      this.#decide(Math.max(this.#wanted, all), "a call or a command has started instances", now);
    }
  }

  /** The number to share out: what runs, but at least this node's number and at most the greatest of all nodes'. */
  #total(members: readonly Member[], { max }: Policy): number {
    const others = members.map(({ node, demand }) => node === this.node ? 0 : demand?.wanted ?? 0);
    return Math.min(max, Math.max(this.#wanted, Math.min(sumOf(members, runningOn), Math.max(...others))));
  }

  #decide(to: number, reason: string, at: number): Decision | undefined {
    if (to === this.#wanted) return undefined;
    const decision = { at, from: this.#wanted, to, reason };
    this.#decisions = [...this.#decisions, decision].slice(-DECISIONS_MAX);
    this.#wanted = to;
    return decision;
  }
}

function notesOf({ latency, gauges, isUnknown }: Reading, unplaced: number): string[] {
  return [
    ...latency === "waiting"
      ? [`${gauges.at(-1)!.text}, but the instances are not busy: they wait for something, and more would not help`]
      : [],
    ...isUnknown ? ["a metric is unknown, so the number does not shrink"] : [],
    ...unplaced > 0 ? [`no node has room for ${unplaced} more`] : [],
  ];
}
