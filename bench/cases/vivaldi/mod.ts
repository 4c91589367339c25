/** Network coordinates: what the core costs, and how soon real nodes use it. `bench/vivaldi` has the accuracy. */
import type { Case } from "../../harness/mod.ts";
import { vivaldiCosts } from "./costs.ts";
import { vivaldiSites } from "./nearest_site_convergence.ts";

export const VIVALDI_CASES: readonly Case[] = [vivaldiCosts, vivaldiSites];
