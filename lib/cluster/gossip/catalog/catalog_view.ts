import type { CatalogEntry } from "./instance_entry.ts";

/** An index of the visible entries  by service. A lookup is linear in the size of its result. */
export class CatalogView {
  readonly #services = new Map<string, Set<CatalogEntry>>();
  readonly #changed = new Set<string>();

  add(entry: CatalogEntry): void {
    const group = this.#services.get(entry.service) ?? new Set();
    if (group.has(entry)) return;
    this.#services.set(entry.service, group.add(entry));
    this.#changed.add(entry.service);
  }

  /** Removes an entry. Does nothing if the entry is not visible. */
  remove(entry: CatalogEntry): void {
    const group = this.#services.get(entry.service);
    if (group === undefined || !group.delete(entry)) return;
    if (group.size === 0) this.#services.delete(entry.service);
    this.#changed.add(entry.service);
  }

  services(): string[] {
    return [...this.#services.keys()];
  }

  entries(service: string): CatalogEntry[] {
    return [...this.#services.get(service) ?? []];
  }

  all(): CatalogEntry[] {
    return [...this.#services.values()].flatMap((entries) => [...entries]);
  }

  /** The services that have changed since this was asked last. */
  takeChanged(): string[] {
    if (this.#changed.size === 0) return [];
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }
}
