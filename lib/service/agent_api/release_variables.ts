/** The environment variables in which the agent describes a release to its worker. */
import type { Origin } from "./registry_api.ts";

/** The share of calls that the release gets as a canary, then the numbers of the releases that it replaces: "0.05 3". */
export const CANARY_VARIABLE = "CELL_CANARY";

/**
 * The variable that gives a cluster-wide canary's worker the schema fingerprint (species) of the release that it
 * replaces.
 */
export const CANARY_SPECIES_VARIABLE = "CELL_CANARY_SPECIES";

/** The cluster-wide number of a service's release. The node's own number for it may be higher. */
export const KEPT_RELEASE_VARIABLE = "CELL_KEPT_RELEASE";

/** The `Origin` of a release that was installed from a registry, as JSON. */
export const INSTALLED_VARIABLE = "CELL_INSTALLED";

/**
 * The variable that gives the worker of an `exactly-one` service its fencing token: a number that grows with each new
 * owner of the service's lease.
 */
export const FENCE_VARIABLE = "CELL_FENCE";

/** The origin that the variables of a worker name. Undefined for a release that was deployed from files. */
export function originIn(env: { readonly [name: string]: string | undefined }): Origin | undefined {
  const text = env[INSTALLED_VARIABLE];
  return text === undefined ? undefined : JSON.parse(text) as Origin;
}

/** The variable that marks the agent and the workers of `cell dev`. Its value is JSON. */
export const DEV_VARIABLE = "CELL_DEV";

/**
 * A variable that `cell dev` sets on a release to control migrations. Its agent skips the `before_release` command
 * while this and all other variables stay the same.
 */
export const MIGRATION_VARIABLE = "_CELL_MIGRATION";

/**
 * Set for a release with `[cell.health]` or `[cell.ports]` whose deploy has succeeded, so that this start is a restart or
 * a failover.
 */
export const PROVEN_VARIABLE = "CELL_PROVEN";

/** The names of the variables that are secrets, with spaces between them. The worker keeps their values out of its log. */
export const SECRET_NAMES_VARIABLE = "CELL_SECRET_NAMES";

/** The environment variable that makes a worker call `awaitTurn` before it runs its service's code. */
export const DELAYED_START_VARIABLE = "CELL_HELD";
