/**
 * The agent writes `run/SERVICE.species` for each kept service that has old species or a canary, whether or not this
 * node has a replica. From it a caller learns, without a call, that it must also consider instances on other nodes.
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
  // Most services have none, and an exception costs more than this check.
  if (!existsSync(path)) return undefined;
  const kept = orElse(() => JSON.parse(readFileSync(path, "utf8")) as KeptSpecies | null, null);
  return Array.isArray(kept?.species) ? kept : undefined;
}

/**
 * The path of a link to the agent's socket that exists while a kept service has a canary. A generated client that can connect
 * to it calls `reach`, even if this machine has an instance.
 */
export function canaryLink(home: string, service: string): string {
  return join(home, "run", `${service}.canary`);
}
