import { setBounded, toCellError } from "../../base/mod.ts";
import { assertPublishable } from "../../schema/mod.ts";
import type { EventParty, OutgoingEvent, PublishOutcome } from "../../service/agent_api/mod.ts";

const EVENT_NAMES_MAX = 1024;
/** The publisher sees only the number of handlers, and takes 0 to mean that the event was not stored. */
const UNKNOWN_HANDLERS = ["unknown"];

/** Answers a publisher in place of a late agent, with the handlers that the agent last named. */
export class LateOutcomes {
  readonly #byEvent = new Map<string, string[]>();

  /** Records the agent's answer. */
  learn(events: readonly OutgoingEvent[], outcomes: readonly PublishOutcome[]): void {
    for (const [index, { handlers }] of outcomes.entries()) {
      if (handlers.length > 0) setBounded(this.#byEvent, events[index]!.event, handlers, EVENT_NAMES_MAX);
    }
  }

  /** Returns the outcomes for events that only the journal has stored so far. */
  of(events: readonly (OutgoingEvent & { key?: string | null })[]): PublishOutcome[] {
    return events.map(({ event, id, payload, key }) => {
      try {
        assertPublishable(event, id, payload, key);
        return { handlers: this.#byEvent.get(event) ?? UNKNOWN_HANDLERS, error: null };
      } catch (error) {
        const { code, message } = toCellError(error);
        return { handlers: [], error: { code, message: `publishing ${event}: ${message}`, retryable: false } };
      }
    });
  }
}

/** Wraps the request for an event's publishers and handlers. While the agent is late, its last answer stands, if any. */
export function withLastParties(
  ask: (event: string) => Promise<EventParty[] | "late">,
): (event: string) => Promise<EventParty[]> {
  const byEvent = new Map<string, EventParty[]>();
  return async (event) => {
    const parties = await ask(event);
    if (parties !== "late") setBounded(byEvent, event, parties, EVENT_NAMES_MAX);
    return byEvent.get(event) ?? [];
  };
}
