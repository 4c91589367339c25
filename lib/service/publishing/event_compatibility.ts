import { misfits, type ServiceEvents } from "../../schema/mod.ts";
import type { EventPlaces, Problem } from "../../schema/typescript/mod.ts";
import type { Party } from "./known_event_types.ts";

/** The events of a source that is about to run. */
export interface DeclaredEvents {
  service: string;
  events: ServiceEvents;
  eventPlaces: EventPlaces;
}

/**
 * Returns the type mismatches between a service's events and those of other services: its publishers against every
 * handler, and its handlers against every publisher. The releases that it replaces are ignored.
 */
export function eventIncompatibilities(
  { service, events, eventPlaces }: DeclaredEvents,
  parties: readonly Party[],
): Problem[] {
  const own: Party = { service, ...events };
  const others = parties.filter((party) => party.service !== service);
  const asPublisher = others.flatMap((other) =>
    incompatibilitiesBetween(own, other).map(({ event, method, lines }) => ({
      ...eventPlaces.publishes[event]!,
      path: event,
      message: `this type breaks the handler ${other.service}.${method}: ${lines}`,
    }))
  );
  const asHandler = [own, ...others].flatMap((publisher) =>
    incompatibilitiesBetween(publisher, own).map(({ event, method, lines }) => ({
      ...eventPlaces.handles[method]!.on,
      path: method,
      message: `this handler cannot take ${event} as ${publisher.service} publishes it: ${lines}`,
    }))
  );
  return [...asPublisher, ...asHandler].map((problem) => ({ ...problem, hint: "" }));
}

/** Returns the mismatches among sources that run together. Each is named once, at its handler. */
export function handlerIncompatibilities(sources: readonly DeclaredEvents[]): Problem[] {
  const publishers = sources.map(({ service, events }) => ({ service, publishes: events.publishes, handles: {} }));
  return sources.flatMap((source) => eventIncompatibilities(source, publishers));
}

/**
 * Like `eventIncompatibilities`, for releases that arrive together without source files. Returns one line per
 * mismatched handler and publisher. The releases that they replace are ignored.
 */
export function incompatibilitiesOfReleases(incoming: readonly Party[], parties: readonly Party[]): string[] {
  const remaining = parties.filter(({ service }) => !incoming.some((release) => release.service === service));
  const pairs = incoming.flatMap((release): [Party, Party][] => [
    [release, release],
    ...[...incoming, ...remaining].filter(({ service }) => service !== release.service)
      .flatMap((other): [Party, Party][] => [[release, other], [other, release]]),
  ]);
  const problems = pairs.flatMap(([publisher, handler]) =>
    incompatibilitiesBetween(publisher, handler).map(({ event, method, lines }) =>
      `the handler ${handler.service}.${method} cannot take ${event} as ${publisher.service} publishes it: ${lines}`
    )
  );
  return [...new Set(problems)];
}

function incompatibilitiesBetween(
  { publishes }: Party,
  { handles }: Party,
): { event: string; method: string; lines: string }[] {
  return Object.entries(handles).flatMap(([method, handler]) => {
    const lines = Object.hasOwn(publishes, handler.on) ? misfits(publishes[handler.on]!, handler) : [];
    return lines.length === 0 ? [] : [{ event: handler.on, method, lines: lines.join("; ") }];
  });
}
