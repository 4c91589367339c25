import type { EventParty } from "../agent_api/mod.ts";
import { CellError, toCellError } from "../../base/mod.ts";
import {
  type Codec,
  compileCodec,
  type EventType,
  isForHandler,
  readPeerEvents,
  type ServiceEvents,
  unknownCodec,
} from "../../schema/mod.ts";

/** The events of one release of a service. */
export interface Party extends ServiceEvents {
  service: string;
}

/** The types that the services of the cluster give one event. */
export interface KnownEvent {
  readonly published: readonly EventType[];
  readonly taken: readonly EventType[];
  /** Throws INVALID_ARGUMENT unless the event fits one publisher's type, and the type of each handler that gets it. */
  check(payload: Uint8Array): void;
}

/**
 * Parses the agent's list, keeping each release once however many nodes run it. The agent logs the parts that cannot be
 * read.
 */
export function readParties(parties: readonly EventParty[]): Party[] {
  const distinct = new Map(parties.map((party) => [`${party.service} ${party.events}`, party]));
  return [...distinct.values()].map(({ service, events }) => ({ service, ...readPeerEvents(events) }));
}

/** Collects the types of one event. */
export function knownEvent(name: string, parties: readonly Party[]): KnownEvent {
  const published = parties.flatMap(({ publishes }) => Object.hasOwn(publishes, name) ? [publishes[name]!] : []);
  const handlers = parties.flatMap(({ handles }) => Object.values(handles))
    .flatMap(({ takes, ...handling }) =>
      handling.on === name && takes ? [{ handling, takes, codec: codecOf(takes) }] : []
    );
  const publishers = published.map(codecOf);
  const untyped = unknownCodec("event");
  const check = (payload: Uint8Array): void => {
    assertFitsOne(publishers, payload);
    const value = handlers.some(({ handling }) => handling.only)
      ? untyped.decode(payload, 0, payload.length)
      : undefined;
    const receivers = handlers.filter(({ handling }) => isForHandler(handling, value));
    for (const { codec } of receivers) assertFitsOne([codec], payload);
    // A key of the wrong type matches no handler's `only`. Report that instead of silently dropping the event.
    if (receivers.length + publishers.length === 0) assertFitsOne(handlers.map(({ codec }) => codec), payload);
  };
  return { published, taken: handlers.map(({ takes }) => takes), check };
}

/** The codec of an event. */
export function codecOf({ type, types }: EventType): Codec {
  return compileCodec(type, types, "event");
}

/** Converts a codec's error for the publisher: `protocol: expected string, found number 3`. */
export function refusal(thrown: unknown): CellError {
  const { code, message, data } = toCellError(thrown, "INVALID_ARGUMENT");
  return new CellError(code, message.replace(/^event\./, ""), { data, cause: thrown });
}

/** Throws the first codec's error if there are codecs and none reads the payload. */
function assertFitsOne(codecs: readonly Codec[], payload: Uint8Array): void {
  const errors: unknown[] = [];
  for (const codec of codecs) {
    try {
      return void codec.decode(payload, 0, payload.length);
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw refusal(errors[0]);
}
