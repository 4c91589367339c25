import type { CellError } from "../../base/mod.ts";

/** One round of replicating the service's writes to its copies. Many held outputs wait for the same round. */
export class SyncRound {
  outcome: "synced" | CellError | undefined;
  readonly #ended = Promise.withResolvers<void>();
  /** Resolves when there is an outcome. */
  readonly ended: Promise<void> = this.#ended.promise;

  /** Whether the copies have all that can be copied. The outcome is then still open if they lack a file. */
  hasArrived = false;
  readonly #arrived = Promise.withResolvers<void>();
  /** Resolves when the round has arrived or has an outcome. */
  readonly arrived: Promise<void> = this.#arrived.promise;

  /** Sets `hasArrived`. */
  arrive(): void {
    this.hasArrived = true;
    this.#arrived.resolve();
  }

  /** Sets the outcome. Later calls have no effect. */
  end(outcome: "synced" | CellError): void {
    this.outcome ??= outcome;
    this.#arrived.resolve();
    this.#ended.resolve();
  }
}
