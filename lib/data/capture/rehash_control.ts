import { HOUR, MIB, MS, SECOND } from "../../base/mod.ts";
import type { DatabaseImage } from "./database_image.ts";
import type { FileAccess } from "./file_access.ts";
import { JournalFollower } from "./journal_follower.ts";
import { PAUSE, type Steps } from "./steps.ts";

/** The minimum size of a database whose journals are followed. Hashing a smaller one takes about a millisecond. */
const FOLLOWED_BYTES_MIN = 4 * MIB;
/** The minimum time between two starts of a database's thread. */
const RESTART_MS = 10 * SECOND;
/** After attempts have failed for this long, the thread follows each write at once. */
const URGENT_MS = 100 * MS;
/** A burst of commits has ended when the journal has not been written for this long. */
const BURST_GAP_MS = 4 * MS;
/** The maximum wait for the end of bursts in one update. */
const BURST_WAIT_MS_MAX = 200 * MS;
/** After a wait in vain, no update waits for this long, because the program may never pause. */
const BURST_RETRY_MS = 2 * SECOND;
/** An attempt makes progress if it gets this much further through the file than the attempts before it. */
const PROGRESS_BYTES = 4 * MIB;
/** Hashing this much for one answer counts as slow. It takes 10 ms on a server, and several times that on a board. */
const SLOW_BYTES = 32 * MIB;
/** The weight of the latest update in the share of slow updates. Seven slow ones in a row make that share a half. */
const LATEST_WEIGHT = 0.1;
/** For how long after its last update a database is reported as slow. */
const SLOW_REPORT_MS = HOUR;

/**
 * Lowers and measures the cost of a database without WAL, which needs a new image after each commit. An *update* is
 * the series of attempts that ends with a complete image.
 */
export class RehashControl {
  #follower: JournalFollower | undefined;
  #startedAtMs = -Infinity;
  /** An earlier image, complete or not. Its hashes hold for the pages that the follower has not reported since. */
  #previous: DatabaseImage | undefined;
  #cost = { hashedBytes: 0, hasDelayedProgram: false };
  /** The furthest failed attempt of this update. `size` is the database's size at the first one. */
  #furthest: { readonly atMs: number; readonly bytes: number; readonly size: number } | undefined;
  /** The time that this update has spent in `awaitBurstEnd`. */
  #waitedMs = 0;
  #waitedInVainAtMs = -Infinity;
  #slowShare = 0;
  #updatedAtMs = -Infinity;

  constructor(private readonly file: FileAccess) {}

  /** Whether most recent updates have hashed much of a large database, or have delayed the program. */
  get isSlow(): boolean {
    return this.#slowShare > 0.5 && performance.now() - this.#updatedAtMs < SLOW_REPORT_MS;
  }

  /** For how long the attempts have failed without making progress. */
  get stuckMs(): number {
    return this.#furthest === undefined ? 0 : performance.now() - this.#furthest.atMs;
  }

  /**
   * Waits until the commits pause, as they do once all callers await their answers. Attempts during a burst mostly fail,
   * and take the processor from the program and from the thread, which then misses journals.
   */
  *awaitBurstEnd(): Steps {
    const { file } = this;
    while (performance.now() - this.#waitedInVainAtMs > BURST_RETRY_MS) {
      file.drain();
      const beganAtMs = performance.now();
      if (beganAtMs - (file.journalWrittenAtMs ?? -Infinity) >= BURST_GAP_MS) return;
      yield PAUSE;
      yield PAUSE;
      const passedMs = performance.now() - beganAtMs;
      // The wait must not count as being stuck, which would delay the program.
      this.#furthest &&= { ...this.#furthest, atMs: this.#furthest.atMs + passedMs };
      if ((this.#waitedMs += passedMs) >= BURST_WAIT_MS_MAX) this.#waitedInVainAtMs = performance.now();
    }
  }

  /** Gives a new image the hashes of the pages that have not been written, as far as the journals tell. */
  *reuseHashes(image: DatabaseImage): Steps {
    if (this.#follower?.isStopped || this.#follower?.pageBytes !== image.blockBytes) this.stop();
    const isWorthwhile = this.file.journalWrittenAtMs !== undefined && image.size >= FOLLOWED_BYTES_MIN;
    if (this.#follower === undefined && isWorthwhile && performance.now() - this.#startedAtMs > RESTART_MS) {
      this.#follower = JournalFollower.start(this.file, image.blockBytes);
      this.#startedAtMs = performance.now();
    }
    if (this.#follower === undefined) return;
    const written = yield* this.#follower.takeWritten(image.blockCount, this.stuckMs > URGENT_MS);
    if (written === undefined) return;
    if (this.#previous !== undefined) image.inherit(this.#previous, written);
    this.#previous = image;
  }

  /** Records the end of an attempt to hash a new image. */
  onAttempt({ hashedBytes, knownBytes, size }: DatabaseImage, isComplete: boolean): void {
    const cost = this.#cost;
    const furthest = this.#furthest;
    const nowMs = performance.now();
    cost.hashedBytes += hashedBytes;
    if (isComplete) {
      const isSlow = cost.hashedBytes >= SLOW_BYTES || cost.hasDelayedProgram;
      this.#slowShare += LATEST_WEIGHT * (Number(isSlow) - this.#slowShare);
      this.#cost = { hashedBytes: 0, hasDelayedProgram: false };
      this.#furthest = undefined;
      this.#updatedAtMs = nowMs;
      this.#waitedMs = 0;
    } else if (furthest === undefined || Math.min(knownBytes, furthest.size) >= furthest.bytes + PROGRESS_BYTES) {
      this.#furthest = { atMs: nowMs, bytes: knownBytes, size: furthest?.size ?? size };
    }
  }

  onProgramDelayed(): void {
    this.#cost.hasDelayedProgram = true;
  }

  /** Makes the next image begin without hashes. */
  forgetHashes(): void {
    this.#previous = undefined;
  }

  /** Stops following the journals. */
  stop(): void {
    this.#follower?.stop();
    this.#follower = this.#previous = undefined;
  }
}
