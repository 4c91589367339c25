import { answerWithin, MS, toCellError } from "../../base/mod.ts";
import { handlerParts } from "../core/mod.ts";
import type { EventStore } from "../storage/mod.ts";

/**
 * The maximum wait for the database to count the dead letters, since gateways give the agent only one second to report
 * its health. After it, the previous warnings are returned.
 */
const ANSWER_MS_MAX = 300 * MS;

/** The lines of `cell health` about the dead letters on this node. */
export class DeadLetterProblems {
  #lines: string[] = [];
  #counting: Promise<void> | undefined;

  constructor(private readonly store: EventStore) {}

  /** One line for each handler, or the reason why the store cannot be read. */
  async lines(): Promise<string[]> {
    await answerWithin(this.#counting ??= this.#count(), ANSWER_MS_MAX);
    return this.#lines;
  }

  async #count(): Promise<void> {
    try {
      this.#lines = (await this.store.deadCounts()).map(({ handler: id, dead }) => {
        const { handler } = handlerParts(id);
        return `${handler.split(".")[0]}: ${handler} has dead letters: ${dead} on this node. See cell events dead`;
      });
    } catch (error) {
      this.#lines = [`the stored events cannot be read: ${toCellError(error).message}`];
    }
    this.#counting = undefined;
  }
}
