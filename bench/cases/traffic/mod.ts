/** The bytes that real agents put on the wire, beside the release cfcee229. Needs root, for network namespaces. */
import type { Case } from "../../harness/mod.ts";
import { idleShop } from "./idle_shop.ts";
import { manyNodes } from "./many_nodes.ts";

export const TRAFFIC_CASES: readonly Case[] = [manyNodes, idleShop];
