import { MIB } from "../../base/mod.ts";

/** The young objects are collected after this many transferred bytes. Each byte leaves several copies behind. */
export const YOUNG_BYTES: number = 3 * MIB;
/** The growth of the heap that causes a full collection. A large heap takes longer, and may grow by half. */
export const GROWTH_BYTES_MIN: number = 32 * MIB;

/** The operations of the runtime's garbage collector. Each returns the size of the heap afterwards. */
export interface Collector {
  collectYoung(): number;
  collectAll(): number;
}

/**
 * Frees the buffers of a transfer, of which the runtime lets over 150 MiB pile up. A full collection stops
 * an agent for about 100 ms, in which the line idles. So it runs only when many buffers have survived the cheap ones.
 */
export class TransferGarbage {
  #youngBytes = 0;
  #liveBytes = Infinity;

  constructor(private readonly collector: Collector, private readonly growthBytesMin: number = GROWTH_BYTES_MIN) {}

  /** Counts bytes that were sent or received. */
  count(bytes: number): void {
    if ((this.#youngBytes += bytes) < YOUNG_BYTES) return;
    const heapBytes = this.collector.collectYoung();
    this.#youngBytes = 0;
    this.#liveBytes = Math.min(this.#liveBytes, heapBytes);
    if (heapBytes - this.#liveBytes < Math.max(this.growthBytesMin, this.#liveBytes / 2)) return;
    this.#liveBytes = this.collector.collectAll();
  }
}

/** The garbage collector of this process. */
export const RUNTIME_COLLECTOR: Collector = {
  collectYoung: () => (jsc().edenGC(), readHeapBytes()),
  collectAll: () => (Bun.gc(true), readHeapBytes()),
};

/** The garbage of an agent's tunnels, relays and copies. */
export const transferGarbage: TransferGarbage = new TransferGarbage(RUNTIME_COLLECTOR);

/** Returns the size of this process's heap. */
export function readHeapBytes(): number {
  return jsc().heapSize();
}

function jsc(): typeof import("bun:jsc") {
  return process.getBuiltinModule("bun:jsc") as typeof import("bun:jsc");
}
