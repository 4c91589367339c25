import { SECOND } from "../../../../base/mod.ts";
import { Autoscaler } from "../autoscaler.ts";
import { beyondPlacement, decodeDemand, type Demand, encodeDemand } from "../demand_record.ts";
import { NearController, type OwnFacts } from "../near_controller.ts";
import { NearPlanner } from "../near_planner.ts";
import type { NearCause } from "../near_record.ts";
import type { Policy } from "../scaling_policy.ts";
import { TICK_MS } from "../timing_constants.ts";

/** Nodes on a line, in milliseconds. The placement has chosen fsn. */
const PLACES = { fsn: 0, ams: 10, nyc: 90, sfo: 150, osaka: 236, tokyo: 240 };

/** A node of `NearCluster`. */
export type City = keyof typeof PLACES;

const CITIES = Object.keys(PLACES) as City[];
const idOf = (city: City): string => String(CITIES.indexOf(city)).repeat(8);

/** The planners, controllers and autoscalers of six nodes, for tests of single scenarios. Records arrive within a tick. */
export class NearCluster {
  /** The places of the nodes by their coordinates; undefined for a node without one. */
  places: Record<City, number | undefined> = { ...PLACES };
  facts: Partial<Record<City, Partial<OwnFacts>>> = {};
  /** A node that lives, and may no longer run the service. */
  drained: City | undefined;
  /** The encoded records that the nodes read in the place of a city's own. */
  readonly oddRecords = new Map<City, Uint8Array>();
  /** The greatest number of instances that ran at one time. */
  instancesMax = 1;
  #nowMs = 0;
  readonly #policy: Policy;
  readonly #demands = new Map<City, Demand>();
  readonly #nodes = CITIES.map((city) => ({
    city,
    planner: new NearPlanner(),
    controller: new NearController(idOf(city)),
    autoscaler: new Autoscaler(city, 0),
  }));

  constructor(policy: Partial<Policy> = {}) {
    this.#policy = { min: 1, max: 3, targets: {}, cooldownMs: 60 * SECOND, ...policy };
  }

  /** The node of each instance. */
  get instances(): City[] {
    return CITIES.flatMap((city) => Array.from({ length: this.#countOn(city) }, () => city));
  }

  /** The cause of a node's near replica, with the nodes' names. */
  causeOn(city: City): NearCause | undefined {
    const cause = this.#demands.get(city)?.near?.replica?.cause;
    return cause && { ...cause, node: CITIES[Number(cause.node[0])]!, from: CITIES[Number(cause.from[0])]! };
  }

  /** Lets seconds pass in which nodes make so many calls a second. Returns `instances`. */
  run(seconds: number, rates: Partial<Record<City, number>> = {}): City[] {
    for (let leftMs = seconds * SECOND; leftMs > 0; leftMs -= TICK_MS) {
      this.#nowMs += TICK_MS;
      const served = new Map<City, number>();
      for (const [caller, rate] of Object.entries(rates) as [City, number][]) {
        const offMs = (city: City): number => Math.abs(PLACES[city] - PLACES[caller]);
        const [nearest] = this.instances.sort((a, b) => offMs(a) - offMs(b));
        this.#nodes[CITIES.indexOf(nearest!)]!.controller.meter.add(idOf(caller), rate * TICK_MS / SECOND);
        served.set(nearest!, (served.get(nearest!) ?? 0) + rate);
      }
      this.#tick(served);
      this.instancesMax = Math.max(this.instancesMax, this.instances.length);
    }
    return this.instances;
  }

  #heardFrom(city: City): Demand | undefined {
    const odd = this.oddRecords.get(city);
    return odd === undefined ? this.#demands.get(city) : decodeDemand(odd);
  }

  #countOn(city: City): number {
    return Number(city === "fsn") + beyondPlacement(this.#demands.get(city) ?? { extra: 0 });
  }

  #tick(served: ReadonlyMap<City, number>): void {
    const placeOf = (id: string): number | undefined => this.places[CITIES[Number(id[0])]!];
    const distances = {
      hasCoordinate: (id: string) => placeOf(id) !== undefined,
      rttMs: (from: string, to: string) => Math.abs(placeOf(from)! - placeOf(to)!),
    };
    const members = CITIES.filter((city) => city !== this.drained).map((node) => (
      { node, base: Number(node === "fsn"), capacity: 1, demand: this.#heardFrom(node) }
    ));
    const input = {
      nearMs: 20,
      replicasMax: this.#policy.max - 1,
      members: members.map(({ node, base, demand }) => ({
        node: idOf(node),
        isPlaced: base > 0,
        record: demand?.near,
      })),
      distances,
    };
    for (const { city, planner, controller, autoscaler } of this.#nodes) {
      const count = this.#countOn(city);
      const extra = this.#demands.get(city)?.extra ?? 0;
      const facts = {
        isAllowed: city !== "fsn" && city !== this.drained,
        hasRoom: true,
        hasInstance: false,
        isFull: false,
        idleMs: 60 * SECOND,
      };
      const plan = planner.tick(input, this.#nowMs);
      const near = controller.tick(plan, { ...facts, ...this.facts[city] }, distances, this.#nowMs);
      const instances = Array.from({ length: count }, (_, index) => ({ key: `${index}`, group: "1", upMs: Infinity }));
      const load = { spanMs: TICK_MS, cpu: 0, inFlight: 0, memory: 0, custom: 0, latencies: [] };
      for (const { key } of instances) autoscaler.meter.report(key, { ...load, rps: (served.get(city) ?? 0) / count });
      const state = { isLive: () => true, extra, near, weight: 1, room: 10, isChanging: false, isCrashLooping: false };
      const { record } = autoscaler.tick({ policy: this.#policy, instances, members, ...state }, this.#nowMs);
      if (record !== undefined) this.#demands.set(city, decodeDemand(encodeDemand(record))!);
    }
  }
}
