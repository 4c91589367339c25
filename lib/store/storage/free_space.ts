import { CellError, errorCode, MIB } from "../../base/mod.ts";
import type { Disk } from "./disk.ts";

/**
 * The free space reserved for writes in flight, in addition to the next checkpoint. Below it, clients' writes are
 * refused.
 */
const RESERVE_BYTES = 64 * MIB;

/** Caches the disk's free space, so that checking it needs no system call. */
export class FreeSpace {
  #bytes = Infinity;
  #isRefreshing = false;

  constructor(private readonly disk: Disk) {}

  /** Updates the cached free space from the disk. */
  async refresh(): Promise<void> {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    try {
      this.#bytes = await this.disk.freeBytes();
    } finally {
      this.#isRefreshing = false;
    }
  }

  /** Whether the reserve and a checkpoint of this size fit. */
  hasHeadroom(checkpointBytes: number): boolean {
    if (this.#bytes >= RESERVE_BYTES + checkpointBytes) return true;
    // Refresh, in case space has been freed. If that fails, keep the previous value.
    this.refresh().catch((error) => {
      if (errorCode(error) === undefined) throw error;
    });
    return false;
  }

  /** Throws RESOURCE_EXHAUSTED unless the reserve and a checkpoint of this size fit. */
  assertHeadroom(checkpointBytes: number): void {
    if (this.hasHeadroom(checkpointBytes)) return;
    const needed = RESERVE_BYTES + checkpointBytes;
    const found = `${Math.floor(this.#bytes / MIB)} MiB are free, and ${Math.ceil(needed / MIB)} MiB are kept free`;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `writing to ${this.disk.path}: ${found} for the log and the next checkpoint. Make room on that disk.`,
      { retryable: true },
    );
  }
}
