/** The autoscaler: its rules beside two peers' and its shares under late news, both simulated; then real nodes, and `near`. */
import type { Case } from "../../harness/mod.ts";
import { nearGlobe, nearSites } from "./near_replicas.ts";
import { scalingNodes } from "./real_nodes.ts";
import { scalingNews, scalingRules } from "./simulated.ts";

export const SCALING_CASES: readonly Case[] = [scalingRules, scalingNews, scalingNodes, nearGlobe, nearSites];
