import { drainMicrotasks } from "bun:jsc";
import {
  COPIES_CONDITION,
  failoverAfterCondition,
  MANUAL_FAILOVER_CONDITION,
  MINUTE,
  MS,
  SECOND,
  STAY_UP_CONDITION,
} from "../../../base/mod.ts";
import { Random, type Timeline } from "../../../base/sim/mod.ts";
import { LAN, type MembershipOptions } from "../../../cluster/gossip/membership/mod.ts";
import type { Release } from "../../../fleet/core/mod.ts";
import { type NodeTraits, wordOf } from "../../../fleet/core/testing/simulated_agent.ts";
import { SimulatedFleet } from "../../../fleet/core/testing/simulated_fleet.ts";
import type { PolicyKeys } from "../../../package/data_policy/mod.ts";
import { Invariants } from "./invariants.ts";
import type { Mistake } from "./mistakes.ts";
import { type ReleaseKind, SERVICE } from "./releases.ts";
import { SimulatedNode } from "./simulated_node.ts";
import { SimulatedStore } from "./simulated_store.ts";

const POLL_MS = 250 * MS;
const DRIFT_MAX = 0.001;
/** The store's members are the first nodes: three, or one in a smaller cluster. */
const STORE_MEMBERS = 3;
const SHOWN_NOTES = 80;

/** A release's `[cell.data]`. */
type DataKeys = PolicyKeys & { readonly failoverAfterMs?: number };

/** How a world is made. */
export interface WorldOptions {
  readonly seed: number;
  /** A node without a `machine` runs a Cell that is too old for `[cell.data]`. */
  readonly nodes: readonly NodeTraits[];
  /** The indexes of the nodes that begin with Cell 0.2.0. @default none */
  readonly older?: readonly number[];
  /** How many of the last nodes are no members until `join`. @default 0 */
  readonly later?: number;
  /** @default "good" */
  readonly firstRelease?: ReleaseKind;
  /** The first release's `[cell.data]`. */
  readonly settings: DataKeys;
  /** @default none */
  readonly mistake?: Mistake | undefined;
  /** The timings of gossip. @default those of a LAN */
  readonly membership?: MembershipOptions;
}

/**
 * A cluster with one service that has `[cell.data]`. Gossip, `FleetCore`, `LeaseRenewer`, `Replica` and `Ownership` are
 * the product's. The store, the supervisor, the workers and the disks are models.
 */
export class World {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly store: SimulatedStore;
  /** The members. */
  readonly nodes: SimulatedNode[];
  /** The nodes that begin with Cell 0.2.0, and may go back to it. They get no release with manual failover or `stay_up`. */
  readonly older: readonly SimulatedNode[];
  readonly invariants = new Invariants();
  /** The share of messages to the store and the copies that are lost, and that of those that are very late. */
  lossRate = 0;
  /** The nodes that get no request through to the store, whatever else they reach. */
  readonly storeless = new Set<SimulatedNode>();
  /** The share of calls that write. */
  writeShare = 0.15;
  /** Whether the workers ask to put off their syncs. */
  isBusy = false;
  readonly #fleet: SimulatedFleet;
  readonly #later: SimulatedNode[];
  readonly #cuts: (readonly [SimulatedNode, SimulatedNode])[] = [];
  readonly #notes: string[] = [];
  readonly #settings = new Map<string, DataKeys>();
  #ids = 0;

  /** The service runs, and has answered a write. */
  constructor(readonly options: WorldOptions) {
    const { seed, nodes, later = 0, firstRelease = "good", membership = LAN } = options;
    const random = this.random = new Random(seed ^ 0xda7a);
    const skews = nodes.map(() => ({ offsetMs: random.integer(0, SECOND), drift: random.integer(-1, 1) * DRIFT_MAX }));
    this.#fleet = new SimulatedFleet({ seed, nodes, later, membership, skew: (index) => skews[index]! });
    this.timeline = this.#fleet.gossip.timeline;
    this.store = new SimulatedStore(this.timeline);
    this.nodes = this.#fleet.nodes.map((member) => new SimulatedNode(this, member));
    this.older = options.older?.map((index) => this.nodes[index]!) ?? [];
    for (const node of this.older) node.isOlder = true;
    this.#later = this.nodes.splice(nodes.length - later);
    for (const node of this.nodes) node.startAgent();
    this.until(() => this.nodes.every(({ isReady }) => isReady), "the agents do not start");
    this.deploy(this.nodes[0]!, firstRelease);
    this.until(
      () => this.isSettled && this.invariants[firstRelease === "good" ? "writes" : "answers"] > 0,
      "the service does not start",
    );
  }

  /** The node whose worker serves. */
  get serving(): SimulatedNode | undefined {
    return this.nodes.find(({ worker }) => worker?.isUp && !worker.isDraining);
  }

  /** Whether all agents run with the same records, and no release is on trial. */
  get isSettled(): boolean {
    return this.nodes.every(({ isReady }) => isReady) && this.#fleet.agrees() &&
      this.nodes[0]!.member.core.placement.desiredState(SERVICE)?.code.phase !== "rolling";
  }

  /** `cell deploy` on a node. Throws FAILED_PRECONDITION where the command refuses. */
  deploy(
    { member, member: { changes } }: SimulatedNode,
    kind: ReleaseKind,
    settings: DataKeys = this.options.settings,
  ): void {
    const asked = { keep: "exactly-one", where: kind.includes("uncopied") ? [] : this.conditionsOf(settings) } as const;
    changes.assertOneSetOfFiles(SERVICE, changes.sizing(SERVICE, asked));
    changes.assertDataStays(SERVICE, changes.sizing(SERVICE, asked));
    const word = `${kind} ${this.newId()}`;
    this.#settings.set(word, settings);
    this.note(`${word}: ${JSON.stringify(settings)}`);
    member.keep(SERVICE, word, asked);
  }

  /** Returns the placement conditions of a package with this `[cell.data]`. */
  conditionsOf({ failover, failoverAfterMs, stayUp }: DataKeys): string[] {
    return [
      COPIES_CONDITION,
      ...failover === "manual" ? [MANUAL_FAILOVER_CONDITION] : [],
      ...stayUp && failover === undefined ? [STAY_UP_CONDITION] : [],
      ...failoverAfterMs === undefined ? [] : [failoverAfterCondition(failoverAfterMs)],
      ...failover === "manual" || stayUp ? this.older.map(({ name }) => `node!=${name}`) : [],
    ];
  }

  /** Returns a release's `[cell.data]`. */
  settingsOf(release: Release): DataKeys {
    return this.#settings.get(wordOf(release.package))!;
  }

  /** Lets `count` later nodes join, if the first node's agent admits them within `timeoutMs`. Returns whether it did. */
  join(timeoutMs: number, count: number = Infinity): boolean {
    const { ownership, process } = this.nodes[0]!.agent!;
    using join = ownership.beginJoin();
    for (
      const endMs = this.timeline.now + timeoutMs;
      process.isStalled || join.prepare() !== undefined;
      this.run(POLL_MS)
    ) {
      if (this.timeline.now >= endMs) return false;
    }
    const joining = this.#later.splice(0, count);
    this.nodes.push(...joining);
    for (const node of joining) node.startAgent();
    return true;
  }

  /** Throws if an invariant was broken meanwhile. */
  run(durationMs: number): void {
    const endMs = this.timeline.now + durationMs;
    // All promises settle before the next event, so a seed always gives the same run.
    for (drainMicrotasks(); this.timeline.nextAt <= endMs; drainMicrotasks()) this.timeline.step();
    this.timeline.runUntil(endMs);
    if (this.invariants.violation !== undefined) throw this.#failure(this.invariants.violation);
  }

  /** Runs until something holds. Throws `violation` if it does not in time. */
  until(holds: () => boolean, violation: string, withinMs: number = 3 * MINUTE, pollMs: number = POLL_MS): void {
    for (const endMs = this.timeline.now + withinMs; !holds(); this.run(pollMs)) {
      if (this.timeline.now >= endMs) throw this.#failure(violation);
    }
  }

  /** Runs until a further write is answered. */
  untilWritten(): void {
    const { writes } = this.invariants;
    this.until(() => this.invariants.writes > writes, "the service does not return: it answers no write");
  }

  /** Drops all messages in one direction. */
  cut(from: SimulatedNode, to: SimulatedNode): void {
    if (from === to) return;
    this.#cuts.push([from, to]);
    this.#fleet.gossip.network.cut(from.member.gossip.address, to.member.gossip.address);
  }

  /** Cuts a node off from all others. */
  isolate(node: SimulatedNode): void {
    for (const other of this.nodes) (this.cut(node, other), this.cut(other, node));
  }

  /** Drops all that a node receives, while its own messages still leave. */
  deafen(node: SimulatedNode): void {
    for (const other of this.nodes) this.cut(other, node);
  }

  /** Mends the network and the store, and starts the missing agents. */
  repair(): void {
    this.lossRate = 0;
    this.store.isDown = false;
    this.storeless.clear();
    for (const [from, to] of this.#cuts.splice(0)) {
      this.#fleet.gossip.network.restoreLink(from.member.gossip.address, to.member.gossip.address);
    }
    for (const node of this.nodes) if (node.agent === undefined) node.startAgent();
  }

  /** Whether a message gets from one node to another. */
  passes(from: SimulatedNode, to: SimulatedNode): boolean {
    return !this.#cuts.some((cut) => cut[0] === from && cut[1] === to);
  }

  /**
   * Whether a node's requests reach a majority of the store's members, or it hears their answers. Each node is as well off
   * as the store's leader: the writes of a deaf leader reach the others, whose next leader commits them.
   */
  reachesStore(node: SimulatedNode, way: "request" | "answer"): boolean {
    const members = this.nodes.slice(0, this.nodes.length < STORE_MEMBERS ? 1 : STORE_MEMBERS);
    const reached = members.filter((member) =>
      member.agent !== undefined && (way === "request" ? this.passes(node, member) : this.passes(member, node))
    );
    return !this.store.isDown && !this.storeless.has(node) && 2 * reached.length > members.length;
  }

  newId(): string {
    return String(++this.#ids);
  }

  note(line: string): void {
    if (this.invariants.violation !== undefined || this.#notes.at(-1)?.endsWith(line)) return;
    this.#notes.push(`${(this.timeline.now / SECOND).toFixed(2)} ${line}`);
  }

  #failure(violation: string): Error {
    const states = this.nodes.map(({ name, platter: { state }, agent, member }) => {
      const problems = agent?.core?.plan(SERVICE) && member.status(SERVICE).problems;
      return `${name}: ${JSON.stringify([state, agent?.ownership.copyOf(SERVICE)?.state, problems])}`;
    });
    const lines = [...this.#notes.slice(-SHOWN_NOTES), ...states, JSON.stringify(this.store.stored.record)];
    return new Error(`invariant: ${violation}\n${lines.join("\n")}`);
  }
}
