import { amended, CellError, GrowableBuffer, hasReason } from "../../lib/base/mod.ts";
import { FROM_PROGRAM, fromJson, readArguments, toJson } from "../../lib/schema/json/mod.ts";
import { type EventType, resolve, unknownCodec } from "../../lib/schema/mod.ts";
import type { KnownEvent } from "../../lib/service/mod.ts";

/** The types to try for an event that no service declares: an object with any fields, and then any value. */
const UNTYPED: readonly EventType[] = [
  { type: { kind: "object", properties: {}, index: { kind: "unknown" } }, types: {} },
  { type: { kind: "unknown" }, types: {} },
];

/** Receives a warning about a field that is kept although its name looks misspelled. */
type Warn = (line: string) => void;

/** Parses an event from command-line arguments in the syntax of `cell call`. Throws INVALID_ARGUMENT. */
export function eventOfArguments(name: string, words: readonly string[], known: KnownEvent, warn: Warn): unknown {
  return readEvent(known, warn, ({ type, types }) => {
    const method = { gene: "", params: [{ name: "event", type }], result: { kind: "undefined" } as const };
    return readArguments(words, name, method, types).args[0];
  });
}

/** Converts a JSON value to an event. Throws INVALID_ARGUMENT. */
export function eventOfJson(json: unknown, known: KnownEvent, warn: Warn): unknown {
  return readEvent(known, warn, ({ type, types }) => fromJson(json, type, types, "args[0]"));
}

/**
 * Parses an event with its known types. A publisher's type lists all fields, but a handler's type may list only some,
 * so extra fields are then kept.
 */
function readEvent({ published, taken, check }: KnownEvent, warn: Warn, read: (type: EventType) => unknown): unknown {
  if (published.length > 0 || taken.length === 0) {
    return firstFitting(published.length > 0 ? published : UNTYPED, check, read);
  }
  const candidates = joined(taken);
  let nearMiss: CellError | undefined;
  try {
    return firstFitting(candidates, check, read);
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    if (hasReason(error, "misspelt")) nearMiss = error;
  }
  try {
    const value = firstFitting(candidates.map(withAnyFields), check, read);
    // A handler would miss the field whose name was mistyped.
    const json = toJson(value, { kind: "unknown" }, {});
    firstFitting(candidates, () => {}, ({ type, types }) => fromJson(json, type, types, "args[0]", FROM_PROGRAM));
    if (nearMiss !== undefined) warn(`${nearMiss.message} It is published as written.`);
    return value;
  } catch (error) {
    throw nearMiss ?? error;
  }
}

/** Returns a copy of the type in which every object accepts extra fields of any type. */
function withAnyFields(eventType: EventType): EventType {
  const opened = (_: string, value: { kind?: unknown } | null): unknown =>
    value?.kind === "object" ? { index: { kind: "unknown" }, ...value } : value;
  return JSON.parse(JSON.stringify(eventType), opened) as EventType;
}

/**
 * Parses the event with each candidate type until the cluster's types accept the value. Otherwise throws the first
 * error.
 */
function firstFitting(
  candidates: readonly EventType[],
  check: KnownEvent["check"],
  read: (type: EventType) => unknown,
): unknown {
  let refusal: CellError | undefined;
  for (const candidate of candidates) {
    try {
      const value = read(candidate);
      const writer = new GrowableBuffer();
      unknownCodec("args[0]").encode(value, writer);
      check(writer.written());
      return value;
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      refusal ??= error;
    }
  }
  throw amended(refusal!, { message: refusal!.message.replace(/^args\[0\]\./, "").replace(/^args\[0\]/, "event") });
}

/**
 * Adds the other handlers' fields to each handler's type as optional fields, since handlers may use different parts of
 * an event.
 */
function joined(taken: readonly EventType[]): EventType[] {
  if (taken.length === 1) return [...taken];
  const all = taken.map((type, index) => withSuffix(type, `_${index + 1}`));
  const types = Object.assign({}, ...all.map(({ types }) => types));
  const resolved = all.map(({ type }) => resolve(type, types));
  const optional = Object.fromEntries(
    resolved.flatMap((type) => type.kind === "object" ? Object.entries(type.properties) : [])
      .map(([name, property]) => [name, { ...property, optional: true as const }]),
  );
  return resolved.map((type) => ({
    // The handler's own fields come first, so that positional arguments are assigned to them.
    type: type.kind === "object"
      ? { ...type, properties: { ...type.properties, ...optional, ...type.properties } }
      : type,
    types,
  }));
}

/** Appends a suffix to the names of a type's definitions, so that they do not collide with another service's. */
function withSuffix(eventType: EventType, suffix: string): EventType {
  const renamed = (_: string, value: { kind?: unknown; name?: string } | null): unknown =>
    value?.kind === "ref" ? { kind: "ref", name: value.name + suffix } : value;
  const { type, types } = JSON.parse(JSON.stringify(eventType), renamed) as EventType;
  return { type, types: Object.fromEntries(Object.entries(types).map(([name, one]) => [name + suffix, one])) };
}
