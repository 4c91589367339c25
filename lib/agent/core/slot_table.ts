import type { ReleaseTimeouts } from "./core_options.ts";
import { Slot } from "./slot.ts";

/** A running worker process that this agent did not start and can adopt. */
export interface FoundInstance {
  readonly release: number;
  /** The species (API version) that the process serves; undefined until it has reported it. */
  readonly species: string | undefined;
  readonly pid: number;
  /** @default DEFAULT_TIMEOUTS */
  readonly timeouts?: ReleaseTimeouts;
}

/** The numbered slots of one service. Numbers are the smallest that are free. */
export class SlotTable {
  readonly #slots = new Map<number, Slot>();
  /** The restart counts from the previous agent, for slots that do not exist yet. */
  readonly #restartsBefore = new Map<number, number>();

  constructor(private readonly service: string) {}

  get size(): number {
    return this.#slots.size;
  }

  get(number: number): Slot | undefined {
    return this.#slots.get(number);
  }

  values(): Iterable<Slot> {
    return this.#slots.values();
  }

  /** Returns a copy of the list, so the caller may add and remove slots while iterating. */
  all(): Slot[] {
    return [...this.#slots.values()];
  }

  /** Returns the slots of a release that are not leaving. */
  of(release: number): Slot[] {
    return this.all().filter((slot) => slot.release === release && !slot.isLeaving);
  }

  add(release: number, now: number, timeouts?: ReleaseTimeouts): void {
    let number = 1;
    while (this.#slots.has(number)) number++;
    const slot = new Slot({ service: this.service, number }, release, now, timeouts);
    slot.restarts = this.#restartsBefore.get(number) ?? 0;
    this.#restartsBefore.delete(number);
    this.#slots.set(number, slot);
  }

  /**
   * Puts an adopted process into its slot. Returns "known" if it is there already, and "taken" if another process is.
   */
  adopt(number: number, { release, species, pid, timeouts }: FoundInstance, now: number): Slot | "known" | "taken" {
    const present = this.#slots.get(number);
    if (present?.pid !== undefined) return present.pid === pid ? "known" : "taken";
    const slot = new Slot({ service: this.service, number }, release, now, timeouts);
    slot.restarts = present?.restarts ?? this.#restartsBefore.get(number) ?? 0;
    slot.adopt(pid, species ?? "", now);
    this.#slots.set(number, slot);
    return slot;
  }

  remove({ id }: Slot): void {
    this.#slots.delete(id.number);
  }

  setRestarts(counts: ReadonlyMap<number, number>): void {
    for (const [number, count] of counts) {
      const slot = this.#slots.get(number);
      if (slot === undefined) this.#restartsBefore.set(number, count);
      else slot.restarts = count;
    }
  }
}
