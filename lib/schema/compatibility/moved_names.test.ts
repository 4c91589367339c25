import { expect, test } from "bun:test";
import { parseSchema } from "../document/mod.ts";
import * as t from "../testing/type_builders.ts";
import type { Schema, Type } from "../types/mod.ts";
import { compareSchemas, unnoticedMoves } from "./mod.ts";

function taking(names: string, types: readonly Type[] = []): Schema {
  const params = names.split(" ").map((name, index) => ({ name, type: types[index] ?? t.string }));
  return t.schema({ pay: { params, result: t.string } });
}

function pair(...labels: string[]): Type {
  return { kind: "tuple", items: labels.map((label) => ({ label, type: t.number })) };
}

test.each([
  ["a b", "b a", ["pay.args[0]", "pay.args[1]"]],
  ["a b", "b c", ["pay.args[1]"]],
  ["a b", "c _a", ["pay.args[0]"]],
  ["a b", "c d", []],
  ["a b", "_a b", []],
  ["_ b", "a _", []],
  ["input input", "options input", []],
])("(%s) to (%s) breaks %j", (before, after, paths) => {
  expect(taking(before).species).toBe(taking(after).species);
  const changes = compareSchemas(taking(before), taking(after));
  expect(changes.map(({ path, compatible }) => !compatible && path)).toEqual(paths);
});

test("a label that moves is breaking wherever its tuple stands, and survives the document", () => {
  const returning = (to: string): Schema =>
    parseSchema(t.schema(
      { route: t.method([], t.object({ a: t.ref("Point"), b: t.ref("Flipped"), c: t.array(t.ref(to)) })) },
      { Point: pair("lat", "lon"), Flipped: pair("lon", "lat") },
    ));
  expect(returning("Point").species).toBe(returning("Flipped").species);
  expect(compareSchemas(returning("Point"), returning("Flipped"))[0]).toEqual({
    path: "route.result.c[][0]",
    compatible: false,
    message: "the new version returns lon as element 1, callers expect it as element 2",
  });
});

test("a move is unnoticed only if the compiler would accept the old call", () => {
  expect(unnoticedMoves(taking("a b"), taking("b a"))).toHaveLength(2);
  expect(unnoticedMoves(taking("a b", [t.number]), taking("b a", [t.string, t.number]))).toEqual([]);
});
