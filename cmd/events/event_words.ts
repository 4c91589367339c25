import { CellError, Writer } from "../../lib/base/mod.ts";
import { FROM_PROGRAM, fromJson, readArguments } from "../../lib/json/mod.ts";
import { type EventType, resolve, unknownCodec } from "../../lib/schema/mod.ts";
import type { KnownEvent } from "../../lib/service/mod.ts";

/** The readings of an event that no service gives a type: fields of any name, else any value. */
const UNTYPED: readonly EventType[] = [
  { type: { kind: "object", properties: {}, index: { kind: "unknown" } }, types: {} },
  { type: { kind: "unknown" }, types: {} },
];

/** The event that words of a command line describe, as `cell call` reads them. Throws INVALID_ARGUMENT. */
export function eventOfWords(name: string, words: readonly string[], known: KnownEvent): unknown {
  return firstFitting(known, ({ type, types }) => {
    const method = { gene: "", params: [{ name: "event", type }], result: { kind: "undefined" } as const };
    return readArguments(words, name, method, types).args[0];
  });
}

/** The event that a JSON value describes. Throws INVALID_ARGUMENT. */
export function eventOfJson(json: unknown, known: KnownEvent): unknown {
  return firstFitting(known, ({ type, types }) => fromJson(json, type, types, "args[0]", FROM_PROGRAM));
}

/** Reads by each type that the event may have, until the cluster's types accept the value. Throws the first refusal. */
function firstFitting({ published, taken, check }: KnownEvent, read: (type: EventType) => unknown): unknown {
  const candidates = published.length > 0 ? published : taken.length > 0 ? joined(taken) : UNTYPED;
  let refusal: CellError | undefined;
  for (const candidate of candidates) {
    try {
      const value = read(candidate);
      const writer = new Writer();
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
