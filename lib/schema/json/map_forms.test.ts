import { expect, test } from "bun:test";
import type { Definitions, Type } from "../mod.ts";
import { array, bigint, date, map, number, ref, set, string, union } from "../testing/type_builders.ts";
import { typeLine } from "../types/type_text_for_messages.ts";
import { fromJson, parseJson, toJson } from "./mod.ts";

const CASES: [type: Type, value: unknown, json: string][] = [
  [union(map(string, number), map(number, number)), new Map([[1, 2]]), "[[1,2]]"],
  [union(map(number, number), map(string, number)), new Map([["1", 2]]), '{"1":2}'],
  [union(map(string, date), map(number, string)), new Map([[1, "2026-01-31"]]), '[[1,"2026-01-31"]]'],
  [union(map(bigint, number), map(string, number)), new Map([["1", 2]]), '{"1":2}'],
  [union(map(bigint, number), map(string, number)), new Map([[1n, 2]]), '[["1",2]]'],
  [union(set(number), map(number, string)), new Map([[1, "a"]]), '[[1,"a"]]'],
  [union(set(number), map(number, string)), new Set([1]), "[1]"],
  [
    union(array(number), array(string), map(bigint, date)),
    new Map([[1n, new Date(0)]]),
    '[["1","1970-01-01T00:00:00.000Z"]]',
  ],
  [union(array(array(number)), map(number, number)), [[1, 2]], "[[1,2]]"],
];

for (const [type, value, json] of CASES) {
  test(`a value of ${typeLine(type, (name) => name)} comes back from ${json}`, () => {
    expect(JSON.stringify(toJson(value, type, {}))).toBe(json);
    expect(fromJson(parseJson(json, "json"), type, {}, "value")).toEqual(value);
  });
}

test("lists and Maps inside one another take no time that doubles with every level", () => {
  const definitions: Definitions = { Nest: { type: union(number, array(ref("Nest")), map(number, ref("Nest"))) } };
  let value: unknown = new Map([[1, 2]]);
  let json: unknown = [[1, 2]];
  for (let depth = 0; depth < 60; depth++) {
    value = [value, 1, 1];
    json = [json, 1, 1];
  }
  expect(fromJson(json, ref("Nest"), definitions, "value")).toBeDefined();
  let pairs: unknown = [[1, "no number"]];
  for (let depth = 0; depth < 60; depth++) pairs = [[1, pairs]];
  expect(fromJson(pairs, ref("Nest"), definitions, "value")).toBeDefined();
});
