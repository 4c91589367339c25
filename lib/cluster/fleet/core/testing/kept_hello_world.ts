import { expect } from "bun:test";
import type { Sizing } from "../mod.ts";
import { FleetWorld, type WorldOptions } from "./fleet_world.ts";
import type { SimulatedAgent } from "./simulated_agent.ts";

export interface Scene {
  readonly world: FleetWorld;
  /** The nodes with hello, and those without. */
  readonly holders: SimulatedAgent[];
  readonly others: SimulatedAgent[];
}

/** A world in which v1 of hello has settled. */
export function withHello(options: WorldOptions, sizing: Partial<Sizing>): Scene {
  const world = new FleetWorld(options);
  world.nodes[0]!.keep("hello", "v1", sizing);
  world.settle();
  world.starts.length = 0;
  const holders = world.holders("hello");
  return { world, holders, others: world.keepers.filter((node) => !holders.includes(node)) };
}

/** From now on no order may leave fewer than `count` instances that answer. */
export function neverBelow(world: FleetWorld, count: number): void {
  world.onEnd = (_, { service, isUp }) =>
    expect(world.running(service).length - Number(isUp)).toBeGreaterThanOrEqual(count);
}
