import { type Base, type Entry, NOTHING_STORED, type StoredState, type Write } from "../../../raft/mod.ts";

/** What a member must find: the state machine apart, which is saved at its own pace. */
export type ModelState = Omit<StoredState, "appliedIndex">;

/** Knows what a store holds after each part of each write, and which of it was reported as durable. */
export class ReferenceModel {
  /** From the last one that was reported on. */
  #states: ModelState[] = [NOTHING_STORED];
  #firstNumber = 0;

  /** The state after everything that was written. */
  get now(): ModelState {
    return this.#states.at(-1)!;
  }

  /** Its number, for `report`. */
  get lastNumber(): number {
    return this.#firstNumber + this.#states.length - 1;
  }

  /** Everything up to this state was reported as durable. */
  report(number: number): void {
    this.#states.splice(0, Math.max(0, number - this.#firstNumber));
    this.#firstNumber = Math.max(number, this.#firstNumber);
  }

  /** Whether an entry can be committed: it is on the disk, and nothing that is on its way replaces it. */
  isStable(index: number): boolean {
    const entry = entryAt(this.now, index);
    return this.#states.every((state) => state.base.index >= index || entryAt(state, index) === entry);
  }

  write({ ballot, chunks, base, entries }: Write): void {
    if (ballot !== undefined) this.#add({ ballot });
    for (const { snapshot, offset, data, isLast } of chunks) {
      if (isLast) this.#add({ base: baseOf(snapshot), entries: [], partialSnapshot: undefined });
      else this.#add({ partialSnapshot: { id: snapshot.id, offset: offset + data.length } });
    }
    if (base !== undefined) this.#add({ base, entries: this.now.entries.filter(({ index }) => index > base.index) });
    for (const entry of entries) {
      this.#add({ entries: [...this.now.entries.filter(({ index }) => index < entry.index), entry] });
    }
  }

  /** Goes on from what was found after a crash. Throws if that cannot be. */
  resume(found: StoredState): void {
    const text = textOf(found);
    const state = this.#states.findLast((one) => textOf(one) === text);
    if (state === undefined) {
      const expected = [this.#states[0]!, this.now].map(textOf).join("\nto       ");
      throw new Error(`found    ${text}\nexpected ${expected}`);
    }
    this.#states = [state];
    this.#firstNumber = 0;
  }

  #add(change: Partial<ModelState>): void {
    this.#states.push({ ...this.now, ...change });
  }
}

export function entryAt({ entries }: ModelState, index: number): Entry | undefined {
  return entries[index - (entries[0]?.index ?? 0)];
}

function baseOf({ index, term, configuration }: Base): Base {
  return { index, term, configuration };
}

function textOf({ ballot, base, entries, partialSnapshot }: ModelState): string {
  const log = entries.map(({ index, term, kind, data }) => `${index}/${term} ${kind} ${data.length} ${Bun.hash(data)}`);
  const { term, votedFor } = ballot;
  return JSON.stringify({ term, votedFor, base: [base.index, base.term, base.configuration], log, partialSnapshot });
}
