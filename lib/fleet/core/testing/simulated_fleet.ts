import { MINUTE, MS, SECOND } from "../../../base/mod.ts";
import { LAN, type MembershipOptions } from "../../../cluster/gossip/membership/mod.ts";
import { SimulatedCluster } from "../../../cluster/gossip/membership/testing/simulated_cluster.ts";
import type { LinkOptions, Skew } from "../../../base/sim/mod.ts";
import type { FleetLeases, Order } from "../mod.ts";
import type { FakeInstance } from "./fake_supervisor.ts";
import { FakeAuthority } from "./fake_keys.ts";
import { type FakeSecret, type NodeTraits, SimulatedAgent, wordOf } from "./simulated_agent.ts";

const NAMES = ["ann", "bob", "cid", "dan", "eve", "fay", "gus", "hal"];
/** The clocks show a day in 2027. */
const EPOCH_MS = 1_800_000_000_000;
const POLL_MS = 100 * MS;
/** The lease of a node that has crashed ends after this time. */
const LEASE_MS = 15 * SECOND;

/** How a world is made. */
export interface WorldOptions {
  readonly seed?: number;
  /** How many, or how each differs from the usual one. */
  readonly nodes: number | readonly NodeTraits[];
  /** So many of them, the last ones, are off at first and have never been members. */
  readonly later?: number;
  /** The preset of gossip. @default LAN */
  readonly membership?: MembershipOptions;
  readonly link?: Partial<LinkOptions>;
  readonly skew?: (node: number) => Skew;
}

/** A cluster of simulated agents. */
export class SimulatedFleet {
  readonly gossip: SimulatedCluster;
  readonly authority = new FakeAuthority();
  readonly nodes: SimulatedAgent[];
  /** Every instance that was started, in order. */
  readonly starts: (FakeInstance & { readonly node: string; readonly atMs: number })[] = [];
  /** Called before an order ends an instance. */
  onEnd: (node: SimulatedAgent, instance: FakeInstance) => void = () => {};
  /** Called when a supervisor gets an order. */
  onOrder: (node: SimulatedAgent, order: Order) => void = () => {};
  isBroken: (sha256: string, node: SimulatedAgent) => boolean = (sha256) => wordOf(sha256).startsWith("bad");
  /** The secrets of all settings, by their hash. Every node can fetch them. */
  readonly settings = new Map<string, readonly FakeSecret[]>();
  crashedAtMs = -Infinity;
  /** Of all fleet cores. */
  ticks = 0;
  readonly #byId: ReadonlyMap<string, SimulatedAgent>;
  readonly #leases = new Map<string, { readonly node: SimulatedAgent; readonly run: number; untilMs: number }>();
  #ids = 0;

  /** The nodes run, know each other, and have listened. */
  constructor({ seed = 1, nodes, later = 0, membership = LAN, link = {}, skew = () => ({}) }: WorldOptions) {
    const traits = typeof nodes === "number" ? Array.from({ length: nodes }, () => ({})) : nodes;
    const clockOf = (node: number): Skew => ({ ...skew(node), offsetMs: EPOCH_MS + (skew(node).offsetMs ?? 0) });
    this.gossip = new SimulatedCluster({ seed, nodes: traits.length, membership, link, skew: clockOf });
    this.nodes = this.gossip.nodes.map((node, index) =>
      new SimulatedAgent(this, node, NAMES[index] ?? `node-${index + 1}`, traits[index]!)
    );
    this.#byId = new Map(this.nodes.map((node) => [node.id, node]));
    const off = this.gossip.nodes.splice(traits.length - later);
    this.gossip.startTogether().nodes.push(...off);
    for (const node of this.up) node.board(0);
    this.until(
      () => this.agrees() && this.fleetAgents.every(({ core }) => !core.spreader.isListening),
      "the beginning",
    );
  }

  get nowMs(): number {
    return this.gossip.timeline.now;
  }

  get up(): SimulatedAgent[] {
    return this.nodes.filter(({ isUp }) => isUp);
  }

  /** The nodes that are up and know the fleet. */
  get fleetAgents(): SimulatedAgent[] {
    return this.up.filter(({ isMute }) => !isMute);
  }

  byId(id: string): SimulatedAgent {
    return this.#byId.get(id)!;
  }

  newId(): string {
    return (++this.#ids).toString(16).padStart(8, "0") +
      Math.floor(this.gossip.random() * 2 ** 32).toString(16).padStart(8, "0");
  }

  /** The secrets of a release. */
  secretsOf({ settings }: { readonly settings: string | undefined }): readonly FakeSecret[] {
    return this.settings.get(settings ?? "") ?? [];
  }

  /** Stores settings, and returns their hash. */
  seal(secrets: readonly FakeSecret[]): string {
    const settings = this.newId().repeat(4);
    this.settings.set(settings, secrets);
    return settings;
  }

  run(durationMs: number): void {
    this.gossip.run(durationMs);
  }

  /** Runs until something holds, and gives how long that took. Throws with a picture of the world when it does not. */
  until(holds: () => boolean, what: string, withinMs = 5 * MINUTE): number {
    const sinceMs = this.nowMs;
    for (; !holds(); this.run(POLL_MS)) {
      if (this.nowMs - sinceMs >= withinMs) throw new Error(`after ${withinMs} ms not: ${what}\n${this.#picture()}`);
    }
    return this.nowMs - sinceMs;
  }

  /** Runs until a command on `node` would return, and gives how long that took. */
  follow(node: SimulatedAgent, service: string): number {
    return this.until(
      () => node.core.plan(service) !== undefined && node.status(service).isSettled,
      `${service} settles`,
    );
  }

  /** Runs until all nodes that are up have the same members and records, and every service is as planned. */
  settle(withinMs?: number): number {
    const isDone = (node: SimulatedAgent, service: string): boolean => {
      const { isSettled, isRollingOut, holders } = node.status(service);
      return isSettled && !isRollingOut && holders.every(({ state }) => state === "up" || state === "stopped");
    };
    const isCalm = (): boolean => {
      const [first] = this.fleetAgents;
      return this.agrees() && this.gossip.agrees() &&
        this.fleetAgents.every(({ core }) => !core.spreader.isListening) &&
        first!.core.names().every((service) => this.fleetAgents.every((node) => isDone(node, service)));
    };
    return this.until(isCalm, "all is as planned", withinMs);
  }

  /** Whether all nodes that are up have the same records. */
  agrees(): boolean {
    const [first, ...others] = this.fleetAgents.map(({ core }) => core.records.table.sums);
    return others.every((sums) => sums.every((sum, index) => sum === first![index]));
  }

  /** The instances that answer, sorted: "ann v1". */
  running(service: string): string[] {
    return this.up.flatMap(({ name, host }) =>
      host.instances.filter((one) => one.service === service && one.isUp).map(({ code }) =>
        `${name} ${wordOf(code.package)}`
      )
    ).sort();
  }

  /** The nodes on which a service answers. */
  replicaNodes(service: string): SimulatedAgent[] {
    return this.up.filter(({ host }) => host.instances.some((one) => one.service === service && one.isUp));
  }

  /** `cell members remove`. */
  expel(gone: SimulatedAgent): void {
    gone.crash();
    this.authority.removed.add(gone.id);
    for (const node of this.fleetAgents) {
      node.gossip.do((core, nowMs) => core.remove(gone.id, nowMs));
      node.core.distrust([gone.id]);
    }
  }

  /** A store that is always there: a lease passes on when its holder's instance has ended, or `LEASE_MS` after a crash. */
  leasesOf(node: SimulatedAgent): FleetLeases {
    const { run } = node.gossip.machine;
    const wanted = new Set<string>();
    const isOwn = (service: string) =>
      this.#leases.get(service)?.node === node && this.#leases.get(service)!.run === run;
    const isFree = (service: string): boolean => (this.#leases.get(service)?.untilMs ?? 0) <= this.nowMs;
    const renew = (service: string): void => {
      if (node.gossip.machine.run !== run) return;
      const isNeeded = wanted.has(service) ||
        (isOwn(service) && node.host.instances.some((one) => one.service === service));
      if (isNeeded && (isFree(service) || isOwn(service))) {
        this.#leases.set(service, { node, run, untilMs: this.nowMs + LEASE_MS });
      }
      if (!isNeeded && isOwn(service)) this.#leases.delete(service);
      node.core.requestReconcile(service);
      if (isNeeded) this.gossip.timeline.after(500 * MS, () => renew(service));
    };
    return {
      want: (service, isWanted) => {
        if (!isWanted) return void wanted.delete(service);
        wanted.add(service);
        this.gossip.timeline.after(10 * MS, () => renew(service));
      },
      holds: (service) => wanted.has(service) && isOwn(service) && !node.isReplacing,
      isReplacing: () => node.isReplacing,
      copyOf: (service) => node.copies.get(service),
      isPreparing: () => node.isPreparing,
      askIsFree: (service, done) =>
        this.gossip.timeline.after(10 * MS, () => node.gossip.machine.run === run && done(isFree(service))),
      problem: () => undefined,
    };
  }

  #picture(): string {
    return this.fleetAgents.slice(0, 8).flatMap((node) =>
      node.core.names().filter((service) => node.core.plan(service) !== undefined).map((service) => {
        const { release, holders, problems } = node.status(service);
        const states = holders.slice(0, 8).map((one) =>
          `${one.node} ${one.state} ${one.up}/${one.wanted} r${one.release}`
        );
        return `${node.name} sees ${service} r${release}: ${states.join(", ")} (${problems.slice(0, 4).join("; ")})`;
      })
    ).join("\n");
  }
}
