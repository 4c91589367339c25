interface Batch {
  readonly lastIndex: number;
  readonly bytes: number;
}

/** Entries that were handed on and not confirmed yet, in batches; full when there are too many batches or bytes. */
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

  /** Everything up to `index` is confirmed. */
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
