import type { CellError } from "../../base/mod.ts";

/** One round of replicating the service's writes to its copies. Many held outputs wait for the same round. */
export class SyncRound {
  outcome: "synced" | CellError | undefined;
  readonly #ended = Promise.withResolvers<void>();
  /** Resolves when there is an outcome. */
  readonly ended: Promise<void> = this.#ended.promise;

  /** Sets the outcome. Later calls have no effect. */
  end(outcome: "synced" | CellError): void {
    this.outcome ??= outcome;
    this.#ended.resolve();
  }
}
