import {
  type EventParty,
  type EventsApi,
  type OutgoingDelayedEvent,
  type OutgoingEvent,
  PROCESS_SCHEMA,
  type Published,
  type PublishOutcome,
} from "../agent_api/mod.ts";
import { CellError, GrowableBuffer, jsonText, orThrow, SECOND, toCellError, unserved } from "../../base/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import { currentCall, outsideCalls } from "../../rpc/mod.ts";
import { recordedEventId } from "../../rpc/recording/mod.ts";
import {
  type Codec,
  EVENT_NAME,
  EVENT_NAME_RULE,
  type ServiceEvents,
  stagedEvent,
  unknownCodec,
} from "../../schema/mod.ts";
import type { Delay } from "./event_delay.ts";
import { EventOutbox } from "./event_outbox.ts";
import { codecOf, type KnownEvent, knownEvent, readParties, refusal } from "./known_event_types.ts";
import { currentStage, NUCLEUS } from "../../host/home/mod.ts";

/** The client options with which a publisher connects to the agent. */
export const PUBLISHING = { schema: PROCESS_SCHEMA, transport: "uds" } as const;
/**
 * How long a publisher caches the types that the cluster's services declare for an event. If a handler is deployed
 * meanwhile, an event that does not fit it becomes a dead letter.
 */
const KNOWN_MS = 1 * SECOND;

/** Throws INVALID_ARGUMENT for a name that no event can have. */
export function assertEventName(name: unknown): void {
  if (typeof name === "string" && EVENT_NAME.test(name)) return;
  const found = typeof name === "string" ? jsonText(name.slice(0, 200)) : typeof name;
  throw new CellError("INVALID_ARGUMENT", `the name of an event: expected ${EVENT_NAME_RULE}, found ${found}`);
}

/**
 * Returns a new event id: the time in milliseconds and 64 random bits, in base 36. Ids sort roughly by age, which keeps
 * the database's index compact.
 */
export function newEventId(): string {
  const [random] = crypto.getRandomValues(new BigUint64Array(1));
  return Date.now().toString(36) + random!.toString(36).padStart(13, "0");
}

/** The destination of a process's events, normally the agent. */
export interface EventSender extends Pick<EventsApi, "publishEvents" | "delayEvents"> {
  eventParties(event: string): Promise<EventParty[]>;
}

/** Checks events and hands them to the agent. */
export class EventPublisher {
  readonly #codecs = new Map<string, Codec>();
  readonly #known = new Map<string, { askedAt: number; event: Promise<KnownEvent> }>();
  readonly #stage = currentStage();
  readonly #untyped = unknownCodec("event");
  readonly #outbox = new EventOutbox((events) =>
    this.sender?.publishEvents(events) ?? this.#send("publishEvents", events)
  );
  readonly #delayedOutbox = new EventOutbox<OutgoingDelayedEvent>((events) =>
    this.sender?.delayEvents(events) ?? this.#send("delayEvents", events)
  );

  /** `declared` has the types that this program's source gives its events. `sender` replaces the agent. */
  constructor(
    private readonly agent: Pick<RemoteService, "call">,
    declared: ServiceEvents["publishes"] = {},
    private readonly sender?: EventSender,
  ) {
    for (const [name, type] of Object.entries(declared)) {
      this.#codecs.set(stagedEvent(name, this.#stage), codecOf(type));
    }
  }

  /**
   * Resolves when the event is on disk. Events leave in the order of the calls, also when nobody awaits them. Throws
   * INVALID_ARGUMENT for a value that does not fit, UNAVAILABLE without an agent, and the agent's errors.
   */
  async publish(written: string, value: unknown, delay?: Delay): Promise<Published> {
    const name = stagedEvent(written, this.#stage);
    const declared = this.#codecs.get(name);
    const writer = new GrowableBuffer(256);
    orThrow(() => (declared ?? this.#untyped).encode(value, writer), refusal);
    const payload = writer.written();
    if (declared === undefined) (await this.known(name)).check(payload);
    const event = { event: name, id: newEventId(), payload };
    if (delay !== undefined) return await this.#delayedOutbox.add({ ...event, ...delay });
    const call = currentCall();
    if (call === undefined) return await this.#outbox.add(event);
    const startedAtMs = performance.now();
    const span = call.recorded?.publish(name, recordedEventId(event.id));
    const end = (error: CellError | undefined): void => {
      const outcome = { code: error?.code, message: error?.message };
      if (span !== undefined) return span.end(outcome.code, outcome.message);
      call.addStep({
        kind: "publish",
        service: call.service,
        name,
        startedAtMs,
        endedAtMs: performance.now(),
        ...outcome,
      });
    };
    const published = this.#outbox.add(span === undefined ? event : { ...event, id: span.id });
    published.then(() => end(undefined), (error: unknown) => end(toCellError(error)));
    return await published;
  }

  /**
   * Returns the types that the cluster's services declare for an event. The agent's answer is cached for `KNOWN_MS`.
   */
  known(written: string): Promise<KnownEvent> {
    const name = stagedEvent(written, this.#stage);
    const now = performance.now();
    const last = this.#known.get(name);
    if (last !== undefined && now - last.askedAt < KNOWN_MS) return last.event;
    for (const [other, { askedAt }] of this.#known) if (now - askedAt >= KNOWN_MS) this.#known.delete(other);
    const event = outsideCalls(() => this.sender?.eventParties(name) ?? this.#ask(name, "eventParties", [name]))
      .then((parties) => knownEvent(name, readParties(parties as EventParty[])));
    // The entry does not expire while the request is pending. Later events then wait for the same reply, and so stay in
    // order.
    const entry = { askedAt: Infinity, event };
    this.#known.set(name, entry);
    event.then(() => entry.askedAt = performance.now(), () => this.#known.delete(name));
    return event;
  }

  #send(method: "publishEvents" | "delayEvents", events: readonly OutgoingEvent[]): Promise<PublishOutcome[]> {
    const names = new Set(events.map(({ event }) => event));
    return this.#ask([...names].join(", "), method, [events]) as Promise<PublishOutcome[]>;
  }

  async #ask(name: string, method: string, args: readonly unknown[]): Promise<unknown> {
    try {
      return await this.agent.call(method, args);
    } catch (thrown) {
      const error = toCellError(thrown);
      if (error.code !== "NOT_FOUND") throw error;
      // Test runners set this variable.
      const inTest = process.env["NODE_ENV"] === "test" ? `. In a test, call mockEvent("${name}") of "cell/test"` : "";
      const message =
        `publishing ${name}: the node agent, which stores events, does not run here: start it with cell up${inTest}`;
      throw unserved(new CellError("UNAVAILABLE", message, { cause: error }), NUCLEUS);
    }
  }
}
