import type { Case } from "../../harness/mod.ts";
import { dhtMemory } from "./memory.ts";
import { dhtServe } from "./query_throughput.ts";
import { dhtLenders } from "./simulated_lenders.ts";
import { dhtChurn, dhtFaults, dhtLookups, dhtSybils } from "./simulated_lookups.ts";

/** The DHT: one real node under load, its memory, and networks in the simulator. */
export const DHT_CASES: readonly Case[] = [dhtServe, dhtMemory, dhtLookups, dhtChurn, dhtFaults, dhtSybils, dhtLenders];
