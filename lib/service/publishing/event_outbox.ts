import type { OutgoingEvent, Published, PublishOutcome } from "../agent_api/mod.ts";
import { CellError, CODES, MIB, unserved } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";

/** One call carries at most this many events. */
export const BATCH_EVENTS_MAX = 1024;
/** The maximum size of a batch of events. An event that would exceed it waits for the next batch. */
const BATCH_BYTES_MAX = 4 * MIB;
/** A process holds at most this many events that the agent has not been sent yet. */
export const UNSENT_EVENTS_MAX = 65_536;

interface Unsent<Event = OutgoingEvent> extends PromiseWithResolvers<Published> {
  readonly event: Event;
}

/**
 * Hands the events of a process to the agent in order. One call is in flight, and the next one takes the events that have
 * gathered meanwhile. Concurrent calls would each be retried on their own when the agent restarts, and overtake each other.
 */
export class EventOutbox<Event extends OutgoingEvent = OutgoingEvent> {
  readonly #unsent: Unsent<Event>[] = [];
  #isSending = false;

  constructor(private readonly send: (events: Event[]) => Promise<PublishOutcome[]>) {}

  /** Resolves when the event is on disk. Throws RESOURCE_EXHAUSTED, the agent's refusal, and the errors of `send`. */
  add(event: Event): Promise<Published> {
    if (this.#unsent.length >= UNSENT_EVENTS_MAX) {
      const message =
        `publishing ${event.event}: ${UNSENT_EVENTS_MAX} events of this process wait for the agent already`;
      return Promise.reject(new CellError("RESOURCE_EXHAUSTED", message, { retryable: true }));
    }
    const unsent = { event, ...Promise.withResolvers<Published>() };
    this.#unsent.push(unsent);
    // Send outside the current call's context. A batch holds the events of many calls, so it must not be cancelled with
    // one of them.
    if (!this.#isSending) outsideCalls(() => queueMicrotask(() => void this.#sendAll()));
    this.#isSending = true;
    return unsent.promise;
  }

  async #sendAll(): Promise<void> {
    while (this.#unsent.length > 0) {
      const batch = this.#takeBatch();
      try {
        const outcomes = await this.send(batch.map(({ event }) => event));
        batch.forEach((unsent, index) => settle(unsent, outcomes[index]!));
      } catch (error) {
        // If the agent is down, fail all queued events now, since each further batch would wait just as long.
        const isAway = error instanceof CellError && ["UNAVAILABLE", "DEADLINE_EXCEEDED"].includes(error.code);
        for (const { reject } of [...batch, ...isAway ? this.#unsent.splice(0) : []]) reject(error);
      }
    }
    this.#isSending = false;
  }

  #takeBatch(): Unsent<Event>[] {
    let bytes = 0;
    const end = this.#unsent.findIndex(({ event }, index) =>
      (bytes += event.payload.length) > BATCH_BYTES_MAX || index === BATCH_EVENTS_MAX
    );
    return this.#unsent.splice(0, end === -1 ? Infinity : Math.max(1, end));
  }
}

function settle({ event: { id }, resolve, reject }: Unsent, { handlers, error }: PublishOutcome): void {
  if (error === null) resolve({ id, handlers });
  else reject(publishError(error));
}

/** Converts the agent's refusal of an event to the error that its publisher gets. */
export function publishError(error: NonNullable<PublishOutcome["error"]>): CellError {
  const code = CODES.find((known) => known === error.code) ?? "UNKNOWN";
  const failure = new CellError(code, error.message, { retryable: error.retryable });
  return failure.retryable ? unserved(failure, NUCLEUS) : failure;
}
