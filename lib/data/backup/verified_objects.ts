import type { Generation, Repository } from "./repository.ts";

/**
 * Remembers the objects that were downloaded and found intact. The record lies in the backup itself, so that a new
 * owner has it too. Without a readable record, the newest generation is verified anew.
 */
export class VerifiedObjects {
  names = new Set<string>();

  private constructor(
    private readonly repository: Repository,
    /** The oldest generation that may have unverified objects. */
    public from: Generation,
    private sequence: number,
  ) {}

  /** Reads the latest record. `generations` must not be empty. */
  static async load(repository: Repository, generations: readonly Generation[]): Promise<VerifiedObjects> {
    let latest = { name: "", sequence: 0 };
    for await (const { name } of repository.storage.list("verified")) {
      const sequence = Number(/^verified\/\d+-(\d{1,15})$/.exec(name)?.[1]);
      if (sequence > latest.sequence) latest = { name, sequence };
    }
    const record = new VerifiedObjects(repository, generations.at(-1)!, latest.sequence);
    if (latest.sequence === 0) return record;
    const { fromId, names } = await repository.readNote(latest.name);
    const from = generations.find(({ id }) => id === fromId);
    if (from === undefined || !Array.isArray(names)) return record;
    return Object.assign(record, { from, names: new Set(names) });
  }

  /** Stores the record as a new object. Pruning deletes it with its generation. */
  save(): Promise<void> {
    const { from, names } = this;
    const name = `verified/${from.number}-${++this.sequence}`;
    return this.repository.writeNote(name, { fromId: from.id, names: [...names] });
  }
}
