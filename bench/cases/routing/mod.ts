/** How well calls are spread: in the simulator, by the cost of one pick, and with real instances that misbehave. */
import type { Case } from "../../harness/mod.ts";
import { routingLoop } from "./single_caller_overhead.ts";
import { routingPick } from "./pick.ts";
import { routingFaults, routingKill, routingStall, routingUniform } from "./faulty_real_instances.ts";
import { routingSimulation } from "./simulation.ts";

export const ROUTING_CASES: readonly Case[] = [
  routingPick,
  routingSimulation,
  routingFaults,
  routingKill,
  routingStall,
  routingUniform,
  routingLoop,
];
