import type { InstanceLoad } from "./supervision_api.ts";

/** The size of the shared memory that holds a `HeartbeatPage`. */
export const HEARTBEAT_PAGE_BYTES = 64;

/** The indexes of the page's 64-bit floats. Workers and agents of different versions share this layout. */
const IS_READ = 0;
const BEATS = 1;
const WRITTEN_AT = 2;
const MEMORY_BYTES = 3;
const CPU_SHARE = 4;
const LAG_MS = 5;

/** The figures that change while an instance has no calls. */
export type IdleLoad = Pick<InstanceLoad, "memoryBytes" | "cpuShare" | "eventLoopLagMs">;

/** A worker's heartbeat, as the agent has read it from shared memory (`HeartbeatPage`). */
export interface WrittenHeartbeat {
  readonly load: IdleLoad;
  /** When the heartbeat was written, by the wall clock, which is the only clock that both processes share. */
  readonly writtenAtMs: number;
}

/**
 * Shared memory to which an idle worker writes its heartbeats, so that they do not wake the agent. It has no lock: a
 * read that overlaps a write gets some values of the previous heartbeat.
 *
 * Turned down: skipping idle heartbeats, which notices a hang later; and aligning them, which wakes many processes at
 * once.
 */
export class HeartbeatPage {
  readonly #figures: Float64Array;
  #beatsTaken: number;

  constructor(buffer: ArrayBuffer) {
    this.#figures = new Float64Array(buffer, 0, HEARTBEAT_PAGE_BYTES / Float64Array.BYTES_PER_ELEMENT);
    this.#beatsTaken = this.#read(BEATS);
  }

  /**
   * Whether an agent is reading heartbeats from this shared memory. The worker or the agent clears it when the next
   * heartbeat must be sent as an RPC.
   */
  get isRead(): boolean {
    return this.#figures[IS_READ] === 1;
  }

  set isRead(isRead: boolean) {
    this.#figures[IS_READ] = Number(isRead);
  }

  write({ load, writtenAtMs }: WrittenHeartbeat): void {
    const figures = this.#figures;
    figures[WRITTEN_AT] = writtenAtMs;
    figures[MEMORY_BYTES] = load.memoryBytes;
    figures[CPU_SHARE] = load.cpuShare;
    figures[LAG_MS] = load.eventLoopLagMs;
    figures[BEATS]!++;
  }

  /**
   * Returns the latest heartbeat if it is new. The worker's code can write anything here, so invalid values count as 0.
   */
  take(): WrittenHeartbeat | undefined {
    const beats = this.#read(BEATS);
    if (beats === this.#beatsTaken) return undefined;
    this.#beatsTaken = beats;
    const load = {
      memoryBytes: this.#read(MEMORY_BYTES),
      cpuShare: this.#read(CPU_SHARE),
      eventLoopLagMs: this.#read(LAG_MS),
    };
    return { load, writtenAtMs: this.#read(WRITTEN_AT) };
  }

  #read(place: number): number {
    const figure = this.#figures[place]!;
    return figure >= 0 && figure <= Number.MAX_SAFE_INTEGER ? figure : 0;
  }
}
