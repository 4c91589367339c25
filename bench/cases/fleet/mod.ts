/** Placement: how long a roll-out, a replacement and a placement take, and whether calls notice. */
import type { Case } from "../../harness/mod.ts";
import { calls } from "./failed_calls_during_changes.ts";
import { placement } from "./placement_speed.ts";
import { replacement } from "./replacement.ts";
import { rollout } from "./rollout.ts";

export const FLEET_CASES: readonly Case[] = [rollout, replacement, calls, placement];
