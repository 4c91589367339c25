import { SECOND } from "../../lib/base/mod.ts";
import type { Random, Timeline } from "../../lib/base/sim/mod.ts";
import { ALLOCATED_CORES, type SimulatedServer } from "./simulated_server.ts";

/** The settings that a scenario can change. */
export interface World {
  readonly servers: readonly SimulatedServer[];
  readonly timeline: Timeline;
  readonly chance: Random;
  /** When measuring begins. */
  readonly beginMs: number;
}

/** One column of the table. */
export interface Scenario {
  readonly name: string;
  /** The work that arrives, as a share of all allocated cores. */
  readonly load: number;
  /** @default 1 */
  readonly zones?: number;
  setUp(world: World): void;
}

/**
 * The neighbours of a server change every few seconds. Most of the time they leave it more cores than it is allocated. On a
 * contended machine it is held to its allocation, and its cores are slower, because caches and memory are shared.
 */
const ANTAGONISTS = { meanMs: 10 * SECOND, contendedShare: 0.2, contendedSpeed: 0.6, spareTimes: [1.5, 4] } as const;
/** A restarted server is away for a while, then runs at a part of its speed until its code is compiled. */
const RESTART = { spreadMs: 10 * SECOND, awayMs: 1 * SECOND, coldMs: 3 * SECOND, coldPower: 0.3 };
/** The load of the scenarios with a fault. */
const USUAL_LOAD = 0.7;

/** From 75 % to 174 % of the allocation, in steps of 10/9. */
export const RAMP: readonly Scenario[] = Array.from({ length: 9 }, (_, step) => contended(0.75 * (10 / 9) ** step));

/** The two loads at which the targets are stated. */
export const TARGET_LOADS: readonly Scenario[] = [contended(0.7), contended(0.9)];

/** Equal machines without neighbours, nearly full. */
export const UNIFORM: Scenario = { name: "uniform", load: 0.95, setUp: () => {} };

/** The fault that starts when measuring begins, beside the neighbours. */
export const FAULTS: readonly Scenario[] = [
  fault("one stalled", ([server]) => server!.change(() => server!.mode = "stalled")),
  fault("one failing", ([server]) => server!.change(() => server!.mode = "failing")),
  fault("one 10 x slower", ([server]) => server!.change(() => server!.power = 0.1)),
  {
    name: "mixed 16:1",
    load: USUAL_LOAD,
    setUp(world) {
      // Half of the machines are 16 times as fast as the others, and together they can do what they are allocated.
      world.servers.forEach((server, index) => server.power = index % 2 === 0 ? 32 / 17 : 2 / 17);
      addAntagonists(world);
    },
  },
  fault("mass restart", (servers, world) => servers.forEach((server) => restartSoon(server, world))),
  {
    ...fault("zone outage", (servers, { timeline }) => {
      // Its machines fall silent. Gossip takes some seconds to give them up.
      for (const server of servers.filter(({ zone }) => zone === 0)) {
        server.change(() => server.mode = "stalled");
        timeline.after(8 * SECOND, () => server.mode = "gone");
      }
    }),
    zones: 3,
  },
];

function contended(load: number): Scenario {
  return { name: `${Math.round(100 * load)} %`, load, setUp: addAntagonists };
}

function fault(name: string, happen: (servers: readonly SimulatedServer[], world: World) => void): Scenario {
  const setUp = (world: World): void => {
    addAntagonists(world);
    world.timeline.after(world.beginMs, () => happen(world.servers, world));
  };
  return { name, load: USUAL_LOAD, setUp };
}

function addAntagonists({ servers, timeline, chance }: World): void {
  const { meanMs, contendedShare, contendedSpeed, spareTimes: [least, most] } = ANTAGONISTS;
  const change = (server: SimulatedServer): void => {
    if (chance.withProbability(contendedShare)) server.allow(ALLOCATED_CORES, contendedSpeed);
    else server.allow(ALLOCATED_CORES * (least + (most - least) * chance.next()), 1);
    timeline.after(-meanMs * Math.log(1 - chance.next()), () => change(server));
  };
  servers.forEach(change);
}

/** The server drains: its calls in flight finish. */
function restartSoon(server: SimulatedServer, { timeline, chance }: World): void {
  const goesInMs = RESTART.spreadMs * chance.next();
  timeline.after(goesInMs, () => server.mode = "gone");
  timeline.after(goesInMs + RESTART.awayMs, () =>
    server.change(() => {
      server.mode = "serving";
      server.startedAtMs = timeline.now;
      server.latencyMs = 0;
      server.power = RESTART.coldPower;
    }));
  timeline.after(goesInMs + RESTART.awayMs + RESTART.coldMs, () => server.change(() => server.power = 1));
}
