import type { KeptSpecies } from "../service_directory.ts";

/** A schema's fingerprint; undefined of an instance that has to be asked. */
export type Species = string | undefined;

/** What an instance is a version of. */
export interface Versioned {
  readonly species: Species;
  /** Undefined of an instance that was not deployed. */
  readonly release: number | undefined;
}

/** More facts than this about species and methods are forgotten; they are found out again. */
const MISMATCHES_MAX = 1_024;

/**
 * The species of `instances` in the order in which a caller wants them: the one that it was compiled against if it runs,
 * then those of `KeptSpecies.newest`, then that of the highest release, and so on.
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
 * The species of which a caller has to reach one, although others may run. If none runs, it wakes the last. Empty if any
 * instance will do, as for a service without old species.
 */
export function speciesToReach(listed: readonly Versioned[], pinned: Species, kept?: KeptSpecies): readonly string[] {
  if (kept === undefined) return [];
  if (pinned !== undefined && kept.species.includes(pinned)) return [pinned];
  return pinned !== undefined && listed.some(({ species }) => species === pinned) ? [] : kept.newest ?? [];
}

/** Which methods a caller cannot call on which species. A species is a whole schema's fingerprint: this never changes. */
export class SchemaMismatches {
  readonly #known = new Set<string>();

  get isEmpty(): boolean {
    return this.#known.size === 0;
  }

  /** Remembers that `method` of a species does not fit. An instance whose species is unknown may be another next time. */
  add(species: Species, method: string): void {
    if (species === undefined) return;
    if (this.#known.size >= MISMATCHES_MAX) this.#known.clear();
    this.#known.add(key(species, method));
  }

  /** Those species on which `method` may fit; undefined stands for what every server answers. */
  fitting(order: readonly Species[], method: string | undefined): Species[] {
    return order.filter((species) =>
      method === undefined || species === undefined || !this.#known.has(key(species, method))
    );
  }
}

function key(species: string, method: string): string {
  return `${species} ${method}`;
}
