import { expect, test } from "bun:test";
import type { SchemaDraft } from "../../../schema/document/fingerprint.ts";
import { finishSchema, type Method, type Type } from "../../../schema/mod.ts";
import * as t from "../../../schema/testing/type_builders.ts";
import { generateClient } from "../../generate_client.ts";
import { embeddedBoundsOf, embeddedC } from "./embedded_client.ts";

const BOUNDS = { maxLength: 20, maxItems: 3 };
const TYPES: SchemaDraft["types"] = t.definitions({
  Tree: t.object({ children: t.array(t.ref("Tree")) }),
  Nest: t.array(t.ref("Nest")),
});

function clientOf(get: Omit<Method, "gene">, types: SchemaDraft["types"] = {}) {
  return generateClient(finishSchema({ name: "a", methods: { get }, types }), embeddedC(BOUNDS));
}

function nested(levels: number): Type {
  return levels === 0 ? t.number : t.object({ in: nested(levels - 1) });
}

test.each<[Type, string]>([
  [t.string, "typedef char AString[21];"],
  [{ kind: "string", maxLength: 10 }, "typedef char AString10[31];"],
  [{ kind: "string", maxLength: 10, checks: { maxLength: 2 } }, "typedef char AString2[7];"],
  [{ kind: "bytes", maxLength: 10 }, "uint8_t data[10];"],
  [t.array(t.number), "double items[3];"],
  [{ kind: "array", items: t.number, maxItems: 100 }, "double items[100];"],
])("the schema's bound wins over the option's: %j", (type, code) => {
  const { text } = clientOf(t.method([], type));
  expect(text).toContain(code);
  expect(embeddedBoundsOf(text)).toEqual(BOUNDS);
});

test.each<[Type, string]>([
  [t.object({ extra: { kind: "unknown" } }), 'unknown at "get().extra": its size has no bound'],
  [t.ref("Tree"), 'Tree at "get().children[]": it contains itself'],
  [t.ref("Nest"), 'Nest at "get()": it contains itself'],
  [{ kind: "string", maxLength: 30_000 }, "it may take 90001 bytes"],
  [nested(17), "deeper than 16"],
  [t.union(t.string, { kind: "date" }), "look alike in JSON"],
  [{ kind: "tuple", items: [{ type: t.string }], rest: t.number }, "further members"],
])("a type without a bound is refused by its name and place: %#", (type, words) => {
  expect(() => clientOf(t.method([], type), TYPES)).toThrow(words);
});

test("a type may be nested 16 levels deep", () => {
  expect(clientOf(t.method([], nested(16))).warnings).toEqual([]);
});

test("a method that takes a stream is left out, with a warning", () => {
  const { text, warnings } = clientOf({ params: [{ name: "items", type: t.number, stream: true }], result: t.number });
  expect(text).not.toContain("a_get(");
  expect(warnings).toEqual(['"get" is left out: an embedded client cannot send a stream']);
});
