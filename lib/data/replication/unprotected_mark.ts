import type { Capture } from "../capture/mod.ts";

/**
 * Decides whether the store's record needs `hasUnprotected`. That lasts beyond the moment at which the last such file is
 * closed, because the followers then still have to receive it.
 */
export class UnprotectedMark {
  /** The first ticket whose batches lack no file. */
  #completeFrom: number;
  #incompleteBatches = 0;

  /** `isInherited` says that the previous epoch's record had the mark. */
  constructor(
    private readonly capture: Pick<Capture, "unprotected" | "incompleteBatches">,
    isInherited: boolean,
    private readonly nextTicket: () => number,
  ) {
    this.#completeFrom = isInherited ? 1 : 0;
  }

  /** Whether a file is unprotected, or followers that have synced all tickets up to `synced` may lack one. */
  isNeeded(synced: number): boolean {
    const { unprotected, incompleteBatches } = this.capture;
    if (unprotected.length > 0) this.#completeFrom = Infinity;
    else if (this.#completeFrom === Infinity || this.#incompleteBatches !== incompleteBatches) {
      this.#incompleteBatches = incompleteBatches;
      this.#completeFrom = this.nextTicket();
    }
    return unprotected.length > 0 || synced < this.#completeFrom;
  }
}
