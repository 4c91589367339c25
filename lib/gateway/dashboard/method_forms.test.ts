import { expect, test } from "bun:test";
import type { Definitions, Method, Type } from "../../schema/mod.ts";
import type { Field } from "./form_types.ts";
import { FIELDS_MAX, methodForms } from "./method_forms.ts";

function fieldOf(type: Type, types: Definitions = {}): Field {
  const run: Method = { gene: "", params: [{ name: "input", type }], result: { kind: "undefined" } };
  return methodForms({ format: 1, name: "shop", species: "", methods: { run }, types })[0]!.fields[0]!;
}

test("a type inside itself is entered as JSON", () => {
  const type: Type = { kind: "ref", name: "Link" };
  expect(fieldOf(type, { Link: { type: { kind: "object", properties: { next: { type, optional: true } } } } }))
    .toMatchObject({ kind: "object", fields: [{ name: "next", kind: "json", type: "Link", whenEmpty: "left out" }] });
});

test("an object with too many properties is entered as JSON", () => {
  const entries = Array.from({ length: FIELDS_MAX }, (_, at) => [`p${at}`, { type: { kind: "string" } }]);
  expect(fieldOf({ kind: "object", properties: Object.fromEntries(entries) }).kind).toBe("json");
});

test("a boolean that may be null is a choice", () => {
  expect(fieldOf({ kind: "union", members: [{ kind: "boolean" }, { kind: "null" }] }))
    .toMatchObject({ kind: "choice", choices: ["true", "false"], whenEmpty: "null" });
});
