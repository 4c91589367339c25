import { errorCode, toCellError } from "../../base/mod.ts";
import type { Capture } from "../capture/mod.ts";
import type { ReplicaPorts } from "./ports.ts";

/** The errors of a sync that could not open a file for now, as during a `JournalDelay`. They lose no pages. */
const OPEN_ERRORS: ReadonlySet<unknown> = new Set(["EAGAIN", "EMFILE", "ENFILE"]);

/**
 * The owner's side of `deferral/mod.ts`: it grants the worker's permit, and keeps `CopyState.mayBeTorn`. Call `review`
 * only in turn with the other writers of the copy's state, because each saves the state that it has read.
 */
export class SyncDeferral {
  /**
   * Whether a sync has failed while the copy had the mark. Linux then drops the unwritten pages, and the next sync succeeds
   * without them. The program cannot roll those commits back, so the mark stays and the copy counts as crashed.
   */
  hasLostSync = false;
  #backgroundSync: Promise<void> | undefined;
  /**
   * After an error, the program makes its own syncs for the rest of this epoch, and so gets the disk's errors. A failed
   * save may also have removed the mark from the disk alone.
   */
  #hasFailed = false;
  #isClosed = false;

  constructor(
    private readonly ports: Pick<ReplicaPorts, "disk" | "syncPermit" | "log">,
    private readonly capture: Pick<Capture, "syncToDisk">,
  ) {}

  /**
   * Grants the permit if it `isAllowed` and the worker asks. Otherwise it revokes the permit, syncs the files and removes
   * the mark. It does not throw: the mark stays after an error.
   */
  async review(isAllowed: boolean): Promise<void> {
    const { disk, syncPermit } = this.ports;
    try {
      if (isAllowed && !this.#hasFailed && syncPermit.isAsked) await this.#grant();
      else if (disk.state?.mayBeTorn) await this.#end();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Like `Capture.syncToDisk`, and notes a failure in `hasLostSync`. */
  async sync(): Promise<void> {
    try {
      await this.capture.syncToDisk();
    } catch (error) {
      this.hasLostSync ||= this.ports.disk.state?.mayBeTorn === true && !OPEN_ERRORS.has(errorCode(error));
      throw error;
    }
  }

  /** Revokes the permit for good. The mark stays until the data is released. */
  close(): void {
    this.#isClosed = true;
    this.ports.syncPermit.revoke();
  }

  async #grant(): Promise<void> {
    const { disk, syncPermit } = this.ports;
    if (!disk.state?.mayBeTorn) await this.#mark(true);
    if (this.#isClosed || this.#hasFailed || !disk.state?.mayBeTorn) return;
    syncPermit.grant();
    this.#backgroundSync ??= this.sync().catch((error) => this.#fail(error))
      .finally(() => this.#backgroundSync = undefined);
  }

  async #end(): Promise<void> {
    const { syncPermit } = this.ports;
    syncPermit.revoke();
    syncPermit.assertRevoked();
    // A commit may delete its unsynced journal during the first sync. Unless that deletion is synced too, a power cut
    // could bring back a part of the journal, and SQLite would undo a part of the commit.
    for (let pass = 0; pass < 2 && !this.#isClosed; pass++) await this.sync();
    if (!this.hasLostSync) await this.#mark(undefined);
  }

  /** A closed owner must not store its role while `CopyDisk.release` changes it. */
  async #mark(mayBeTorn: true | undefined): Promise<void> {
    const { disk } = this.ports;
    if (!this.#isClosed && disk.isIntact()) await disk.save({ ...disk.state!, mayBeTorn });
  }

  #fail(error: unknown): void {
    if (this.#isClosed || this.#hasFailed) return;
    this.#hasFailed = true;
    this.ports.syncPermit.revoke();
    const outcome = this.hasLostSync
      ? "this node's disk may have lost writes, so a follower takes over"
      : "its commits wait for this node's disk again";
    this.ports.log(`warn: ${outcome}: ${toCellError(error).message}`);
  }
}
