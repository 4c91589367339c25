import { expect, test } from "bun:test";
import { type EventType, handlingOf } from "../../lib/schema/mod.ts";
import { bigint, date, definitions, number, object, ref, string } from "../../lib/schema/testing/type_builders.ts";
import { knownEvent } from "../../lib/service/publishing/known_event_types.ts";
import { eventOfArguments, eventOfJson } from "./parse_event.ts";

/** Two services may give one name to different types. */
const named = (properties: Parameters<typeof object>[0]): EventType => ({
  type: ref("Found"),
  types: definitions({ Found: object(properties) }),
});
const FOUND = named({ protocol: string, amount: number });

function unexpected(warning: string): never {
  throw new Error(warning);
}

function known(taken: EventType[], published?: EventType) {
  const handles = Object.fromEntries(
    taken.map((takes, index) => [`m${index}`, { ...handlingOf({ on: "found" }), takes }]),
  );
  return knownEvent("found", [{ service: "a", handles, publishes: published ? { found: published } : {} }]);
}

test("words are read by the handler's type, and errors name the field", () => {
  const read = (...words: string[]) => eventOfArguments("found", words, known([FOUND]), unexpected);
  expect(read("protocol=3", "amount=5")).toEqual({ protocol: "3", amount: 5 });
  expect(() => read("protocol:=3")).toThrow(/^protocol: expected string/);
  expect(() => read("protocol=aave")).toThrow(/amount/);
  expect(() => read("protocol=aave", "amout=5")).toThrow('found has no "amout". Did you mean amount?');
});

test("an event has the fields of all its handlers", () => {
  const both = known([FOUND, named({ at: date, id: bigint })]);
  const event = { protocol: "aave", amount: 5, at: new Date(0), id: 7n };
  expect(eventOfArguments("found", ["protocol=aave", "amount=5", "at=1970-01-01", "id=7"], both, unexpected)).toEqual(
    event,
  );
  expect(eventOfJson({ ...event, at: 0, id: "7" }, both, unexpected)).toEqual(event);
  expect(() => eventOfArguments("found", ["protocol=aave", "amount=5", "id=7"], both, unexpected)).toThrow(/\bat\b/);
});

test("a publisher's type counts before the handlers'", () => {
  const declared = known([named({ protocol: string })], FOUND);
  expect(eventOfArguments("found", ["protocol=a", "amount=5"], declared, unexpected)).toEqual({
    protocol: "a",
    amount: 5,
  });
  expect(() => eventOfArguments("found", ["protocol=a"], declared, unexpected)).toThrow(/amount/);
});

test("an event that nobody knows is taken as it is written", () => {
  const read = (...words: string[]) => eventOfArguments("found", words, known([]), unexpected);
  expect([read("a=x", "b.c:=1"), read(), read("[1]")]).toEqual([{ a: "x", b: { c: 1 } }, {}, [1]]);
});

test("without a publisher's type every form keeps fields that no handler takes, and warns of near misses", () => {
  const partial = known([named({ protocol: string, user: object({ id: bigint }) })]);
  const event = { protocol: "aave", user: { id: 7n, name: "Ann" }, usd: 5 };
  const json = { ...event, user: { id: "7", name: "Ann" } };
  const read = (...words: string[]) => eventOfArguments("found", words, partial, unexpected);
  expect(read("protocol=aave", "user.id=7", "user.name=Ann", "usd:=5")).toEqual(event);
  expect(read(JSON.stringify(json))).toEqual(event);
  expect(eventOfJson(json, partial, unexpected)).toEqual(event);
  expect(() => read("usd:=5", "protocol:=3", "user.id=7")).toThrow(/^protocol: expected string/);
  const warnings: string[] = [];
  eventOfJson({ protcol: "x", ...json }, partial, (line) => warnings.push(line));
  expect(warnings).toEqual([expect.stringContaining("Did you mean protocol?")]);
});

test("a field that the publisher's type lacks is refused, and so is a misspelling of a handler's optional field", () => {
  const event = { protocol: "a", amount: 5 };
  expect(() => eventOfJson({ ...event, more: 1 }, known([], FOUND), unexpected)).toThrow('no property "more"');
  const urgent = known([{
    type: { kind: "object", properties: { urgent: { type: number, optional: true } } },
    types: {},
  }]);
  expect(() => eventOfJson({ more: 1, urgnt: 1 }, urgent, unexpected)).toThrow("Did you mean urgent?");
  expect(() => eventOfArguments("found", ["urgnt=1"], urgent, unexpected)).toThrow("Did you mean urgent?");
});
