import type { KeptSpecies } from "../service_directory.ts";

/** A schema's fingerprint; undefined if only the instance itself can report it. */
export type Species = string | undefined;

/** The schema version and release of an instance. */
export interface Versioned {
  readonly species: Species;
  /** The release number; undefined if the instance was not deployed. */
  readonly release: number | undefined;
}

/**
 * The maximum number of cached incompatibilities between a method and a schema version. Beyond it, the cache is
 * cleared.
 */
const MISMATCHES_MAX = 1_024;

/**
 * Returns the schema fingerprints (species) of `instances` in the caller's order of preference: the one that it was
 * compiled against, then those in `KeptSpecies.newest`, then the rest by descending release.
 */
export function speciesInOrder(instances: Iterable<Versioned>, pinned: Species, kept?: KeptSpecies): Species[] {
  const newest = new Map<Species, number>();
  for (const { species, release = 0 } of instances) {
    newest.set(species, Math.max(release, newest.get(species) ?? 0));
  }
  const first = [pinned, ...kept?.newest ?? []].filter((species) => species !== undefined && newest.has(species));
  return [...new Set([...first, ...[...newest.keys()].sort((a, b) => newest.get(b)! - newest.get(a)!)])];
}

/**
 * Returns the schema versions (species) of which a caller must reach one, even if others are running. If none of them
 * runs, the caller has the last one started. Empty if any instance will do, as for a service with a single version.
 */
export function speciesToReach(listed: readonly Versioned[], pinned: Species, kept?: KeptSpecies): readonly string[] {
  if (kept === undefined) return [];
  if (pinned !== undefined && kept.species.includes(pinned)) return [pinned];
  return pinned !== undefined && listed.some(({ species }) => species === pinned) ? [] : kept.newest ?? [];
}

/**
 * Caches which methods are incompatible with which species. A species is the fingerprint of a whole schema, so an entry
 * never becomes stale.
 */
export class SchemaMismatches {
  readonly #known = new Set<string>();

  get isEmpty(): boolean {
    return this.#known.size === 0;
  }

  /** Records that `method` is incompatible with a species. An unknown species is not recorded. */
  add(species: Species, method: string): void {
    if (species === undefined) return;
    if (this.#known.size >= MISMATCHES_MAX) this.#known.clear();
    this.#known.add(key(species, method));
  }

  /**
   * Returns the species in `order` that are not known to be incompatible with `method`. An undefined method is
   * reserved, and fits all.
   */
  fitting(order: readonly Species[], method: string | undefined): Species[] {
    return order.filter((species) =>
      method === undefined || species === undefined || !this.#known.has(key(species, method))
    );
  }
}

function key(species: string, method: string): string {
  return `${species} ${method}`;
}
