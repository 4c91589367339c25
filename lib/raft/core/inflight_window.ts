interface Batch {
  readonly lastIndex: number;
  readonly bytes: number;
}

/**
 * A flow-control window of entry batches that were sent but not yet acknowledged. It is limited in batches and in
 * bytes.
 */
export class InflightWindow {
  #batches: Batch[] = [];
  #bytes = 0;

  constructor(private readonly batchesMax: number, private readonly bytesMax: number) {}

  get isFull(): boolean {
    return this.#batches.length >= this.batchesMax || this.#bytes >= this.bytesMax;
  }

  add(lastIndex: number, bytes: number): void {
    this.#batches.push({ lastIndex, bytes });
    this.#bytes += bytes;
  }

  /** Releases the batches up to `index`, which have been acknowledged. */
  free(index: number): void {
    let count = 0;
    while (count < this.#batches.length && this.#batches[count]!.lastIndex <= index) {
      this.#bytes -= this.#batches[count++]!.bytes;
    }
    if (count > 0) this.#batches.splice(0, count);
  }

  clear(): void {
    this.#batches = [];
    this.#bytes = 0;
  }
}
