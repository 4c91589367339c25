import { MINUTE } from "../../base/mod.ts";
import { NOTED_WITHIN_MS } from "./expiry.ts";
import type { Repository } from "./repository.ts";

const NOTE_NAME = /^clock\/(\d{1,15})-[0-9a-f]{8}$/;
/**
 * The bounds of the interval between notes. In between, it equals the time since the start, so that even a short run
 * counts at least by half.
 */
const SAVE_MS = { min: MINUTE / 2, max: NOTED_WITHIN_MS - MINUTE };

/** The ages of a backup's states or generations by their names, in run time. One that is not listed has the age 0. */
export type Ages = Readonly<Record<string, number>>;

/**
 * Counts how long the writers of a backup have run, on their monotonic clocks. The count lies in the backup itself, so
 * that it goes on after a restart and on another node. Without a readable note it begins anew, and all ages with it.
 */
export class RunClock {
  /** The run time up to which the weekly proof has come. */
  provedMs = 0;
  /** The run time at which each state was first seen. */
  #seenMs: Readonly<Record<string, number>> = {};
  #runMsAtStart = 0;
  readonly #startedMs = performance.now();
  #savedMs = this.#startedMs;

  /** `notes` are the names of the stored notes, oldest first. */
  private constructor(private readonly repository: Repository, private notes: readonly string[]) {}

  /** Reads the latest note. */
  static async load(repository: Repository): Promise<RunClock> {
    const listed = await Array.fromAsync(repository.storage.list("clock"), ({ name }) => name);
    const notes = listed.filter((name) => NOTE_NAME.test(name)).sort((a, b) => sequenceOf(a) - sequenceOf(b));
    const { runMs, provedMs, seenMs } = notes.length === 0 ? {} : await repository.readNote(notes.at(-1)!);
    const clock = new RunClock(repository, notes);
    if (typeof runMs !== "number" || typeof provedMs !== "number") return clock;
    clock.#runMsAtStart = runMs;
    clock.#seenMs = Object(seenMs);
    clock.provedMs = provedMs;
    return clock;
  }

  get nowMs(): number {
    return this.#runMsAtStart + performance.now() - this.#startedMs;
  }

  get isSaveDue(): boolean {
    const intervalMs = Math.min(SAVE_MS.max, Math.max(SAVE_MS.min, this.#savedMs - this.#startedMs));
    return performance.now() - this.#savedMs >= intervalMs;
  }

  /** Takes the names of all states that exist now, and returns their ages. */
  see(names: readonly string[]): Ages {
    const { nowMs } = this;
    this.#seenMs = Object.fromEntries(names.map((name) => [name, this.#seenMs[name] ?? nowMs]));
    return Object.fromEntries(names.map((name) => [name, nowMs - this.#seenMs[name]!]));
  }

  /** Stores a new note, and deletes the earlier ones. */
  async save(): Promise<void> {
    const earlier = this.notes;
    const name = `clock/${sequenceOf(earlier.at(-1) ?? "") + 1}-${crypto.randomUUID().slice(0, 8)}`;
    this.#savedMs = performance.now();
    await this.repository.writeNote(name, { runMs: this.nowMs, provedMs: this.provedMs, seenMs: this.#seenMs });
    this.notes = [name];
    for (const old of earlier) await this.repository.storage.remove(old);
  }
}

function sequenceOf(note: string): number {
  return Number(NOTE_NAME.exec(note)?.[1] ?? 0);
}
