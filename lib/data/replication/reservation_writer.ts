import { alignedDelayMs, CellError, KeyedMutex, SECOND } from "../../base/mod.ts";
import { isSame, type OwnerRecord, type Reservation } from "./owner_record.ts";
import type { ReplicaPorts } from "./ports.ts";
import { isStillReserved } from "./reservation.ts";

/** How often the owner of reserved data looks in the store for a takeover. */
const PUBLISH_MS = 4 * SECOND;

/** Keeps an owner's reservation on its disk, and the store's record equal to it whenever the store answers. */
export class ReservationWriter {
  #publishAtMs = 0;
  #published: Reservation | undefined;
  #copiedChecksums: Reservation["copiedChecksums"];
  readonly #mutex = new KeyedMutex();

  /** `storeId` follows a store that is restored. `onLost` is called when the store no longer reserves the data. */
  constructor(private readonly ports: ReplicaPorts, public storeId: string, private readonly onLost: () => void) {
    this.#copiedChecksums = this.current?.copiedChecksums;
  }

  get current(): Reservation | undefined {
    return this.ports.disk.state?.reservation;
  }

  /** Whether the store had the current reservation when it was last asked. */
  get isPublished(): boolean {
    return this.#published !== undefined && this.#published === this.current;
  }

  /** See `Reservation.copiedChecksums`. It changes before the disk does. */
  get copiedChecksums(): Reservation["copiedChecksums"] {
    return this.#copiedChecksums;
  }

  /** Stores or removes `copiedChecksums`, unless the data is not reserved. */
  saveCopied(copiedChecksums: Reservation["copiedChecksums"]): Promise<void> {
    this.#copiedChecksums = copiedChecksums;
    return this.#mutex.run("", async () => {
      const { current } = this;
      if (current === undefined || isSame(current.copiedChecksums, copiedChecksums)) return;
      await this.#write({ ...current, copiedChecksums });
    });
  }

  /** Stores a reservation, unless it is unchanged. The store must already reserve the data. */
  async save(record: OwnerRecord, isAlone: boolean): Promise<void> {
    const { ports: { clock, log }, current: before } = this;
    const soleSinceMs = record.inSync.length === 1 ? before?.soleSinceMs ?? clock.wallMs() : undefined;
    const reservation = { record, isAlone, soleSinceMs, copiedChecksums: this.#copiedChecksums };
    if (isSame(reservation, before)) return;
    await this.#mutex.run("", () => this.#write(reservation));
    if (before === undefined) log("no other node takes its data over by itself, so it runs without a lease");
    this.#publishAtMs = 0;
  }

  drop(): Promise<void> {
    this.#copiedChecksums = undefined;
    return this.#mutex.run("", () => this.#write(undefined));
  }

  publishIfDue(): void {
    const nowMs = this.ports.clock.steadyMs();
    if (this.current === undefined || nowMs < this.#publishAtMs) return;
    this.#publishAtMs = nowMs + alignedDelayMs(PUBLISH_MS, nowMs);
    // Reserved data does not need the store, and a later turn tries again.
    void this.publish().catch(() => {});
  }

  /**
   * Updates the store's record. Returns its revision, or undefined if either record has changed meanwhile. Throws if the
   * store does not answer.
   */
  async publish(): Promise<number | undefined> {
    const { ports: { store }, current: before } = this;
    this.#published = undefined;
    const stored = await store.read();
    if (before === undefined || this.current !== before) return undefined;
    if (!isStillReserved(stored, before.record)) return void this.onLost();
    const record = { ...before.record, store: this.storeId = stored.store };
    const revision = isSame(record, stored.record) ? stored.revision : await store.swap(stored.revision, record);
    if (revision !== undefined) this.#published = before;
    return revision;
  }

  async #write(reservation: Reservation | undefined): Promise<void> {
    const { disk, onChange } = this.ports;
    // Saving the state would make a deleted or replaced folder count as the copy again.
    if (!disk.isIntact()) throw new CellError("DATA_LOSS", "the owner's folder is gone");
    await disk.save({ ...disk.state!, reservation });
    onChange();
  }
}
