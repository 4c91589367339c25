import type { InstanceLoad } from "./supervision_api.ts";

/** The size of the shared memory that holds a `HeartbeatPage`. */
export const HEARTBEAT_PAGE_BYTES = 64;

/** The places of its 64-bit floats. Workers and agents of different versions share them. */
const IS_READ = 0;
const BEATS = 1;
const WRITTEN_AT = 2;
const MEMORY_BYTES = 3;
const CPU_SHARE = 4;
const LAG_MS = 5;

/** The figures that change while an instance has no calls. */
export type IdleLoad = Pick<InstanceLoad, "memoryBytes" | "cpuShare" | "eventLoopLagMs">;

/** A heartbeat that was found in a page. */
export interface WrittenHeartbeat {
  readonly load: IdleLoad;
  /** By the wall clock, which is the only one that both processes have. */
  readonly writtenAtMs: number;
}

/**
 * Memory in which an idle worker leaves its heartbeats for the agent, so that they wake nobody (decision 114). It has no
 * lock: a reader that overlaps the writer gets some figures of the heartbeat before.
 */
export class HeartbeatPage {
  readonly #figures: Float64Array;
  #beatsTaken: number;

  constructor(buffer: ArrayBuffer) {
    this.#figures = new Float64Array(buffer, 0, HEARTBEAT_PAGE_BYTES / Float64Array.BYTES_PER_ELEMENT);
    this.#beatsTaken = this.#read(BEATS);
  }

  /** Whether an agent reads the page. Either side clears it when the next heartbeat has to be a call. */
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

  /** The latest heartbeat, once. The worker's code can write anything here: a figure that cannot be counts as 0. */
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
