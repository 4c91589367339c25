import type { CatalogEntry } from "./instance_entry.ts";

/** The visible entries of one service. */
interface ServiceEntries {
  readonly entries: Set<CatalogEntry>;
  /** The revision of the service's last change. */
  revision: number;
}

/** An index of the visible entries by service and by species. A lookup is linear in the size of its result. */
export class CatalogView {
  readonly #services = new Map<string, ServiceEntries>();
  readonly #species = new Map<string, Set<CatalogEntry>>();
  readonly #changed = new Set<string>();
  #revision = 0;
  /** The number of visible entries. */
  size = 0;

  add(entry: CatalogEntry): void {
    const group = this.#services.get(entry.service) ?? { entries: new Set(), revision: 0 };
    if (group.entries.has(entry)) return;
    this.#services.set(entry.service, group);
    group.entries.add(entry);
    const ofSpecies = this.#species.get(entry.species) ?? new Set();
    this.#species.set(entry.species, ofSpecies.add(entry));
    this.size++;
    this.#touch(entry.service, group);
  }

  /** Removes an entry. Does nothing if the entry is not visible. */
  remove(entry: CatalogEntry): void {
    const group = this.#services.get(entry.service);
    if (group === undefined || !group.entries.delete(entry)) return;
    if (group.entries.size === 0) this.#services.delete(entry.service);
    const ofSpecies = this.#species.get(entry.species)!;
    ofSpecies.delete(entry);
    if (ofSpecies.size === 0) this.#species.delete(entry.species);
    this.size--;
    this.#touch(entry.service, group);
  }

  services(): string[] {
    return [...this.#services.keys()];
  }

  entries(service: string): CatalogEntry[] {
    return [...this.#services.get(service)?.entries ?? []];
  }

  entriesOfSpecies(species: string): CatalogEntry[] {
    return [...this.#species.get(species) ?? []];
  }

  all(): CatalogEntry[] {
    return [...this.#services.values()].flatMap(({ entries }) => [...entries]);
  }

  /** Returns a number that changes whenever a service's entries change, and never repeats; 0 while it has none. */
  revision(service: string): number {
    return this.#services.get(service)?.revision ?? 0;
  }

  /** The services that have changed since this was asked last. */
  takeChanged(): string[] {
    if (this.#changed.size === 0) return [];
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  #touch(service: string, group: ServiceEntries): void {
    group.revision = ++this.#revision;
    this.#changed.add(service);
  }
}
