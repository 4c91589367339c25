import type { CatalogEntry } from "./instance_entry.ts";

/** The visible entries of one service. */
interface ServiceEntries {
  readonly entries: Set<CatalogEntry>;
  /** Of its last change. */
  revision: number;
}

/** The entries that are to be seen, found by service and by species in the time that it takes to read the result. */
export class CatalogView {
  readonly #services = new Map<string, ServiceEntries>();
  readonly #species = new Map<string, Set<CatalogEntry>>();
  readonly #changed = new Set<string>();
  #revision = 0;
  /** How many entries are seen. */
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

  /** Takes an entry away; one that is not seen is none to take. */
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

  /** 0 while a service has no entries; else a number that is another one after every change, and never comes again. */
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
