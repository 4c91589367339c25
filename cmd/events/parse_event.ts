import { CellError, GrowableBuffer } from "../../lib/base/mod.ts";
import { FROM_PROGRAM, fromJson, readArguments } from "../../lib/schema/json/mod.ts";
import { type EventType, resolve, unknownCodec } from "../../lib/schema/mod.ts";
import type { KnownEvent } from "../../lib/service/mod.ts";

/** The readings of an event that no service gives a type: fields of any name, else any value. */
const UNTYPED: readonly EventType[] = [
  { type: { kind: "object", properties: {}, index: { kind: "unknown" } }, types: {} },
  { type: { kind: "unknown" }, types: {} },
];

/** Hears of a field that is kept although it looks like a misspelling. */
type Warn = (line: string) => void;

/** The event that words of a command line describe, as `cell call` reads them. Throws INVALID_ARGUMENT. */
export function eventOfArguments(name: string, words: readonly string[], known: KnownEvent, warn: Warn): unknown {
  return readEvent(known, warn, ({ type, types }) => {
    const method = { gene: "", params: [{ name: "event", type }], result: { kind: "undefined" } as const };
    return readArguments(words, name, method, types).args[0];
  });
}

/** The event that a JSON value describes. Fields that a publisher's type lacks are left out. Throws INVALID_ARGUMENT. */
export function eventOfJson(json: unknown, known: KnownEvent, warn: Warn): unknown {
  const options = known.published.length > 0 ? FROM_PROGRAM : {};
  return readEvent(known, warn, ({ type, types }) => fromJson(json, type, types, "args[0]", options));
}

/** A publisher's type lists all fields of the event. A handler's may list only some, so further ones are kept. */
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
    if (error.message.includes("Did you mean")) nearMiss = error;
  }
  try {
    const value = firstFitting(candidates.map(withAnyFields), check, read);
    if (nearMiss !== undefined) warn(`${nearMiss.message} It is published as written.`);
    return value;
  } catch (error) {
    throw nearMiss ?? error;
  }
}

/** The same type, in which every object takes further fields of any type. */
function withAnyFields(eventType: EventType): EventType {
  const opened = (_: string, value: { kind?: unknown } | null): unknown =>
    value?.kind === "object" ? { index: { kind: "unknown" }, ...value } : value;
  return JSON.parse(JSON.stringify(eventType), opened) as EventType;
}

/** Reads by each type that the event may have, until the cluster's types accept the value. Throws the first refusal. */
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
  throw new CellError(refusal!.code, refusal!.message.replace(/^args\[0\]\./, "").replace(/^args\[0\]/, "event"));
}

/** Handlers may each take other fields of one event. So each one's type gets the fields of the others, as optional ones. */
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
    // The handler's own fields come first: words without a name go to them.
    type: type.kind === "object"
      ? { ...type, properties: { ...type.properties, ...optional, ...type.properties } }
      : type,
    types,
  }));
}

/** The same type with other names for its definitions, so that they can stand beside those of another service. */
function withSuffix(eventType: EventType, suffix: string): EventType {
  const renamed = (_: string, value: { kind?: unknown; name?: string } | null): unknown =>
    value?.kind === "ref" ? { kind: "ref", name: value.name + suffix } : value;
  const { type, types } = JSON.parse(JSON.stringify(eventType), renamed) as EventType;
  return { type, types: Object.fromEntries(Object.entries(types).map(([name, one]) => [name + suffix, one])) };
}
