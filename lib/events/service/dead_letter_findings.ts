import { answerWithin, MS, toCellError } from "../../base/mod.ts";
import { handlerParts } from "../core/mod.ts";
import type { EventStore } from "../storage/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/**
 * The maximum wait for the database to count the dead letters, since gateways give the agent only one second to report
 * its health. After it, the previous findings are returned.
 */
const ANSWER_MS_MAX = 300 * MS;

/** The findings about the dead letters on this node. */
export class DeadLetterFindings {
  #findings: KnownFinding[] = [];
  #counting: Promise<void> | undefined;

  constructor(private readonly store: EventStore) {}

  /** One finding for each handler, or the reason why the store cannot be read. */
  async read(): Promise<KnownFinding[]> {
    await answerWithin(this.#counting ??= this.#count(), ANSWER_MS_MAX);
    return this.#findings;
  }

  async #count(): Promise<void> {
    try {
      this.#findings = (await this.store.deadCounts()).map(({ handler: id, dead }) => {
        const { handler } = handlerParts(id);
        const text = `${handler} has dead letters: ${dead} on this node. See cell events dead`;
        return { code: "dead-letters", service: handler.split(".")[0]!, subject: handler, text };
      });
    } catch (error) {
      this.#findings = [{
        code: "events-unreadable",
        text: `the stored events cannot be read: ${toCellError(error).message}`,
      }];
    }
    this.#counting = undefined;
  }
}
