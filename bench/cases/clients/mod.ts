/** The generated clients: each language beside gRPC's client in that language, and a call through a bridge. */
import type { Case } from "../../harness/mod.ts";
import { bridge } from "./bridge_latency.ts";
import { LANGUAGE_CASES } from "./latency_per_language.ts";

export const CLIENT_CASES: readonly Case[] = [...LANGUAGE_CASES, bridge];
