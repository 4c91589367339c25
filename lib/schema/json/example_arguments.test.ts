import { expect, test } from "bun:test";
import { GrowableBuffer } from "../../base/mod.ts";
import { compileCodec, type Method, type Type } from "../mod.ts";
import { array, literal, map, number, object, record, string } from "../testing/type_builders.ts";
import { exampleWords, readArguments } from "./mod.ts";

const atLeast = (minProperties: number, type: Type, names?: object): Type =>
  ({ ...type, checks: { minProperties, ...(names === undefined ? {} : { propertyNames: names }) } }) as Type;
const filter = object({ "a?": number, "b?": string });

const CASES: [type: Type, words: string][] = [
  [atLeast(1, filter), "a=1"],
  [atLeast(2, object({ "a?": number, b: string })), "b=text a=1"],
  [object({ filter: atLeast(1, filter) }), "filter.a=1"],
  [object({ filter }), "'filter={}'"],
  [atLeast(2, record(number)), "key=1 key2=2"],
  [atLeast(2, record(number), { patterns: ["^[a-z]{3}$"] }), "key=1 qqq=2"],
  [atLeast(1, record(number), { patterns: ["^\\d{3}$"] }), "555=1"],
  [atLeast(2, record(number), { patterns: ["^\\d+$"] }), "1=1 2=2"],
  [atLeast(1, record(string), { patterns: ["^/[a-z]{3}$"] }), `'{"/nnn":"text"}'`],
  [object({ paths: atLeast(1, record(object({ n: number })), { patterns: ["^a\\.b$"] }) }), `'paths={"a.b":{"n":0}}'`],
  [map(literal("a.b"), number), `'{"a.b":1}'`],
  [object({ tags: array(string, { minItems: 2, checks: { uniqueItems: true } }) }), "tags.0=text tags.1=text2"],
  [array(object({ n: number }), { checks: { minItems: 2, uniqueItems: true } }), "value.0.n=1 value.1.n=2"],
  [map(string, number, { minItems: 2 }), "text=1 text2=2"],
];

for (const [type, words] of CASES) {
  test(`an example has as many parts as the type asks for: ${words}`, () => {
    const method: Method = { gene: "", params: [{ name: "value", type }], result: type };
    expect(exampleWords(method, {}).join(" ")).toBe(words);
    const given = words.split(" ").map((word) => word.replaceAll("'", ""));
    const [value] = readArguments(given, "f", method, {}).args;
    expect(() => compileCodec(type, {}, "value").encode(value, new GrowableBuffer())).not.toThrow();
  });
}
