/** What many machines cost: joining, noticing a crash, what is said at rest, what is remembered. */
import type { Case } from "../../harness/mod.ts";
import { broadcasts } from "./broadcasts.ts";
import { catalog } from "./catalog_memory.ts";
import { join } from "./join.ts";
import { detection, gossipAtRest } from "./gossip_detection_and_traffic.ts";

export const CLUSTER_CASES: readonly Case[] = [join, detection, gossipAtRest, broadcasts, catalog];
