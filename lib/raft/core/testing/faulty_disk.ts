import type { Random } from "../../../base/sim/mod.ts";
import type { Entry } from "../log_entry.ts";
import type { SnapshotChunk } from "../snapshot.ts";
import { NOTHING_STORED, type StoredState } from "../stored_state.ts";
import type { Write } from "../pending_disk_writes.ts";
import type { DigestStateMachine, MachineKind, StateMachine } from "./digest_state_machine.ts";

/** A disk that loses what was not synced when the power fails, and tears the last of it. */
export class FaultyDisk<Machine extends StateMachine = DigestStateMachine> {
  /** Everything down to `#saved` is surely there. */
  #ballot = NOTHING_STORED.ballot;
  #base = NOTHING_STORED.base;
  #entries: Entry[] = [];
  #partial: { readonly id: string; readonly pieces: Uint8Array[] } | undefined;
  /** The state machine as it was saved last. */
  #saved: Uint8Array;
  /** Written and not synced. */
  #pending: Write[] = [];

  constructor(
    private readonly chance: Random,
    private readonly kind: MachineKind<Machine>,
    founding: StoredState = NOTHING_STORED,
  ) {
    this.#saved = kind.create().save();
    this.#ballot = founding.ballot;
    this.#entries = [...founding.entries];
  }

  write(write: Write): void {
    this.#pending.push(write);
  }

  /** All writes up to `sequence` are durable. Gives them. */
  sync(sequence: number): Write[] {
    const done = this.#pending.filter((write) => write.sequence <= sequence);
    this.#pending = this.#pending.filter((write) => write.sequence > sequence);
    for (const write of done) this.#store(write);
    return done;
  }

  /** A sync fails: what was written may never have arrived, and no later sync tells. */
  loseUnsynced(): void {
    this.#pending = [];
  }

  save(machine: Machine): void {
    this.#saved = machine.save();
  }

  /** The power is gone. Of what was not synced, the beginning may be there, and one write in part. */
  crash(): void {
    const survivors = this.chance.integer(0, this.#pending.length);
    for (const write of this.#pending.slice(0, survivors)) this.#store(write);
    const torn = this.#pending[survivors];
    if (torn !== undefined && torn.chunks.length === 0 && this.chance.withProbability(0.5)) {
      this.#store({ ...torn, entries: torn.entries.slice(0, this.chance.integer(0, torn.entries.length)) });
    }
    this.#pending = [];
  }

  /** A member finds this when it starts. */
  load(): { readonly stored: StoredState; readonly machine: Machine } {
    const machine = this.kind.load(this.#saved);
    const partial = this.#partial;
    const offset = partial?.pieces.reduce((sum, { length }) => sum + length, 0) ?? 0;
    const stored = {
      ballot: this.#ballot,
      base: this.#base,
      entries: [...this.#entries],
      appliedIndex: machine.index,
      partialSnapshot: partial === undefined ? undefined : { id: partial.id, offset },
    };
    return { stored, machine };
  }

  #store({ ballot, chunks, base, entries }: Write): void {
    if (ballot !== undefined) this.#ballot = ballot;
    for (const chunk of chunks) this.#storeChunk(chunk);
    if (base !== undefined) {
      this.#entries = this.#entries.filter(({ index }) => index > base.index);
      this.#base = base;
    }
    if (entries.length === 0) return;
    const kept = entries[0]!.index - this.#base.index - 1;
    if (kept > this.#entries.length) {
      throw new Error(`the log on the disk has a hole before entry ${entries[0]!.index}`);
    }
    this.#entries.length = kept;
    this.#entries.push(...entries);
  }

  #storeChunk({ snapshot, offset, data, isLast }: SnapshotChunk): void {
    if (offset === 0) this.#partial = { id: snapshot.id, pieces: [] };
    if (this.#partial?.id !== snapshot.id) throw new Error(`a piece of ${snapshot.id} at ${offset} has no beginning`);
    this.#partial.pieces.push(data);
    if (!isLast) return;
    const bytes = new Uint8Array(this.#partial.pieces.flatMap((piece) => [...piece]));
    if (this.kind.load(bytes).index !== snapshot.index) {
      throw new Error(`snapshot ${snapshot.id} is of another index`);
    }
    this.#saved = bytes;
    this.#entries = [];
    this.#base = snapshot;
    this.#partial = undefined;
  }
}
