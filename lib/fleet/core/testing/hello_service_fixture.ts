import { expect } from "bun:test";
import type { Sizing } from "../mod.ts";
import { SimulatedFleet, type WorldOptions } from "./simulated_fleet.ts";
import type { NodeTraits, SimulatedAgent } from "./simulated_agent.ts";

export interface HelloFixture {
  readonly world: SimulatedFleet;
  /** The nodes with hello, and those without. */
  readonly holders: SimulatedAgent[];
  readonly others: SimulatedAgent[];
}

/** A world in which v1 of hello has settled. */
export function withHello(options: WorldOptions, sizing: Partial<Sizing>): HelloFixture {
  const world = new SimulatedFleet(options);
  world.nodes[0]!.keep("hello", "v1", sizing);
  world.settle();
  world.starts.length = 0;
  const holders = world.replicaNodes("hello");
  return { world, holders, others: world.fleetAgents.filter((node) => !holders.includes(node)) };
}

/** A node that runs today's Cell, and so knows old species and canaries. */
export const CURRENT: NodeTraits = { machine: { platform: "linux-x64", programs: [] } };

/** From now on no order may leave fewer than `count` instances that answer. */
export function neverBelow(world: SimulatedFleet, count: number): void {
  world.onEnd = (_, { service, isUp }) =>
    expect(world.running(service).length - Number(isUp)).toBeGreaterThanOrEqual(count);
}
