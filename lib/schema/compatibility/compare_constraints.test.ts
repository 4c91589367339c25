import { expect, test } from "bun:test";
import type { Type } from "../types/schema.ts";
import { array, method, object, schema, string } from "../testing/type_builders.ts";
import { compareSchemas } from "./mod.ts";

const mail: Type = { kind: "string", checks: { format: "email" } };

function changes(old: [sent: Type, result: Type], current: [sent: Type, result: Type]): string[] {
  const before = schema({ f: method([old[0]], old[1]) });
  const after = schema({ f: method([current[0]], current[1]) });
  expect(before.species).toBe(after.species);
  return compareSchemas(before, after).map(({ path, compatible, message }) => `${path} ${compatible}: ${message}`);
}

test("a constraint outside of the fingerprint is a compatible change that is told", () => {
  expect(changes([object({ to: string }), string], [object({ to: mail }), mail])).toEqual([
    "f.result true: the new version also enforces @format email",
    "f.args[0].to true: the new version also enforces @format email",
  ]);
  expect(changes([mail, mail], [string, string])).toEqual([
    "f.args[0] true: the new version does not enforce @format email",
    "f.result true: the new version does not enforce @format email",
  ]);
});

test("the same constraints are no change", () => {
  expect(changes([mail, mail], [mail, mail])).toEqual([]);
});

test("several constraints are listed together", () => {
  const plain = array(string);
  const checked = array(string, { checks: { uniqueItems: true, maxItems: 3 } });
  expect(changes([plain, string], [checked, string])).toEqual([
    "f.args[0] true: the new version also enforces @uniqueItems, @maxItems 3",
  ]);
});
