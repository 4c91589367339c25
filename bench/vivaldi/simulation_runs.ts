import { Vivaldi } from "../../lib/vivaldi/mod.ts";
import { SerfReferenceNode } from "../../lib/vivaldi/testing/serf_reference_node.ts";
import {
  type Errors,
  type Picks,
  SimulatedSwarm,
  type SwarmOptions,
} from "../../lib/vivaldi/testing/simulated_swarm.ts";
import { median } from "../harness/statistics.ts";

/** The two sides of every comparison. */
export const PRESETS = {
  Cell: (random: () => number) => new Vivaldi(random),
  serf: (random: () => number) => new SerfReferenceNode(random),
};
export type Preset = keyof typeof PRESETS;

const SEEDS = [1, 2, 3];
/** Movement is the mean over this share of the samples before a stop. */
const MOVEMENT_SHARE = 0.2;

/** The figures of a swarm after some samples a node. */
export interface Figures extends Pick<Errors, "median" | "p90" | "p99"> {
  /** Per node and sample. Gossip takes one sample a second. */
  readonly movedMs: number;
}

/** A simulation without its preset and its seed. */
export type Scenario = Omit<SwarmOptions, "makeNode" | "seed">;

/** The figures at each of `stops`, which are numbers of samples in ascending order. Each is the median over the seeds. */
export function figuresOf(scenario: Scenario, preset: Preset, stops: readonly number[], seeds = SEEDS): Figures[] {
  const runs = seeds.map((seed) => {
    const swarm = swarmOf(scenario, preset, seed);
    return stops.map((stop) => {
      swarm.run(Math.floor(stop * (1 - MOVEMENT_SHARE)) - swarm.rounds);
      return { movedMs: swarm.run(stop - swarm.rounds), ...swarm.errors() };
    });
  });
  return stops.map((_, index) => medianOf(runs.map((run) => run[index]!)));
}

/** For each way of picking, how well it does after `samples`. Each is the median over the seeds. */
export function picksOf(
  scenario: Scenario,
  preset: Preset,
  samples: number,
  ways: readonly Parameters<SimulatedSwarm["picks"]>[],
): Picks[] {
  const runs = SEEDS.map((seed) => {
    const swarm = swarmOf(scenario, preset, seed);
    swarm.run(samples);
    return ways.map((way) => swarm.picks(...way));
  });
  return ways.map((_, index) => medianOf(runs.map((run) => run[index]!)));
}

/** Serf has no near peers. */
function swarmOf(scenario: Scenario, preset: Preset, seed: number): SimulatedSwarm {
  const seeksNear = scenario.seeksNear === true && preset === "Cell";
  return new SimulatedSwarm({ ...scenario, seeksNear, makeNode: PRESETS[preset], seed });
}

function medianOf<T extends Record<keyof T, number>>(runs: readonly T[]): T {
  const names = Object.keys(runs[0]!) as (keyof T)[];
  return Object.fromEntries(names.map((name) => [name, median(runs.map((run) => run[name]))])) as T;
}
