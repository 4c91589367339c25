import { MIB } from "../../base/mod.ts";
import { RING_BYTES_INITIAL, RING_BYTES_MAX, segmentBytes } from "./layout.ts";

/** The limit on the shared memory of all connections of one server process, with all rings at their full size. */
export const SHARED_BYTES_MAX = 256 * MIB;
/**
 * The fraction of a server's remaining shared memory budget that one new connection may reserve. It leaves memory for
 * more than 256 connections.
 */
const SHARE = 1 / 64;

/**
 * Divides a server's shared memory among its connections. The first 64 connections' rings may grow to `RING_BYTES_MAX`,
 * the next 64 to half of that, and so on. When even the smallest rings do not fit, connections stay on their sockets.
 */
export class MemoryBudget {
  #leftBytes: number;

  constructor(totalBytes = SHARED_BYTES_MAX) {
    this.#leftBytes = totalBytes;
  }

  /** The maximum ring size for the next connection; undefined if the budget is used up. See `take`. */
  get ringBytesMax(): number | undefined {
    const share = Math.min((this.#leftBytes * SHARE) / 2, RING_BYTES_MAX);
    const ringBytesMax = Math.max(2 ** Math.floor(Math.log2(share)), RING_BYTES_INITIAL);
    return segmentBytes(ringBytesMax) > this.#leftBytes ? undefined : ringBytesMax;
  }

  /** Reserves the memory of one connection. Returns false if not enough is left. */
  take(ringBytesMax: number): boolean {
    const bytes = segmentBytes(ringBytesMax);
    if (bytes > this.#leftBytes) return false;
    this.#leftBytes -= bytes;
    return true;
  }

  /** Releases a reservation made with `take`. */
  giveBack(ringBytesMax: number): void {
    this.#leftBytes += segmentBytes(ringBytesMax);
  }
}
