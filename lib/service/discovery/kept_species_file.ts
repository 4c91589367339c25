/**
 * The agent writes `run/SERVICE.species` for each service of which the cluster runs older schema versions (species) or
 * a canary, whether or not this node has a replica. From it a caller learns, without a call, that it must also consider
 * instances on other nodes.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../base/mod.ts";
import type { KeptSpecies } from "../../rpc/routing/mod.ts";

/** The suffix of the file after the service's name. The content is `KeptSpecies` as JSON. */
export const KEPT_SPECIES_SUFFIX = ".species";

/** Reads a service's species file. Returns undefined if it is missing or invalid. */
export function readKeptSpecies(home: string, service: string): KeptSpecies | undefined {
  const path = join(home, "run", service + KEPT_SPECIES_SUFFIX);
  // Most services have no such file, and this check is cheaper than an exception.
  if (!existsSync(path)) return undefined;
  const kept = orElse(() => JSON.parse(readFileSync(path, "utf8")) as KeptSpecies | null, null);
  return Array.isArray(kept?.species) ? kept : undefined;
}

/**
 * Returns the path of a link to the agent's socket that exists while a service has a cluster-wide canary. If a
 * generated client can connect to it, the client lets the agent choose the instance (`reach`), even if this machine has
 * one.
 */
export function canaryLink(home: string, service: string): string {
  return join(home, "run", `${service}.canary`);
}
