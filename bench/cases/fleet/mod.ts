/** Kept services: how long a roll-out, a replacement and a placement take, and whether calls notice. */
import type { Case } from "../../harness/mod.ts";
import { calls } from "./calls.ts";
import { placement } from "./placement.ts";
import { replacement } from "./replacement.ts";
import { rollout } from "./rollout.ts";

export const FLEET_CASES: readonly Case[] = [rollout, replacement, calls, placement];
