import { expect, test } from "bun:test";
import { GrowableBuffer } from "../../base/mod.ts";
import type { Type } from "../types/schema.ts";
import {
  array,
  literal,
  method,
  number,
  object,
  record,
  schema,
  set,
  string,
  stringOf,
  union,
  unknown,
} from "../testing/type_builders.ts";
import { compileCodec, compileMethod } from "./mod.ts";

/** What encoding a value says, and what decoding the bytes of the same value does. */
function refusals(type: Type, value: unknown): string[] {
  const { checks: _, ...plain } = type as Type & { checks?: object };
  const writer = new GrowableBuffer();
  compileCodec(plain as Type, {}, "value").encode(value, writer);
  const bytes = writer.written().slice();
  const codec = compileCodec(type, {}, "value");
  const messageOf = (run: () => unknown): string => {
    try {
      run();
      return "";
    } catch (error) {
      return (error as Error).message.replace(/^value( key)?: expected /, "");
    }
  };
  return [
    messageOf(() => codec.encode(value, new GrowableBuffer())),
    messageOf(() => codec.decode(bytes, 0, bytes.length)),
  ];
}

class Numbered {
  readonly #id: number;
  constructor(id: number) {
    this.#id = id;
  }
  get id(): number {
    return this.#id;
  }
}

const CASES: [name: string, type: Type, right: unknown[], wrong: [value: unknown, message: string][]][] = [
  ["exclusiveMinimum", { kind: "number", checks: { exclusiveMinimum: 0 } }, [0.1, 1], [
    [0, "more than 0, found 0"],
    [NaN, "more than 0, found NaN"],
  ]],
  ["exclusiveMaximum", { kind: "integer", format: "u8", checks: { exclusiveMaximum: 9 } }, [8], [
    [9, "less than 9, found 9"],
  ]],
  ["multipleOf", { kind: "number", checks: { multipleOf: 0.01 } }, [19.99, 0.07, 1e9, 0, -0.3], [
    [0.005, "a multiple of 0.01, found 0.005"],
    [Infinity, "a multiple of 0.01, found Infinity"],
  ]],
  ["multipleOf 1", { kind: "number", checks: { multipleOf: 1 } }, [3, -4, 2 ** 60], [
    [0.5, "a multiple of 1, found 0.5"],
  ]],
  ["f32", { kind: "number", format: "f32", checks: { multipleOf: 0.1, minimum: 0.1 } }, [0.1, 0.3], [
    [0.25, "a multiple of 0.1, found 0.25"],
  ]],
  ["bigint", { kind: "bigint", checks: { multipleOf: "5", exclusiveMinimum: "0", maximum: "20" } }, [5n, 20n], [
    [0n, "more than 0, found 0"],
    [7n, "a multiple of 5, found 7"],
    [25n, "at most 20, found 25"],
  ]],
  ["string", { kind: "string", pattern: "a", checks: { patterns: ["^[a-z]+$"], minLength: 2 } }, ["ab"], [
    ["a", "at least 2 characters, found 1"],
    ["aB", 'a string that matches /^[a-z]+$/, found "aB"'],
  ]],
  ["format", { kind: "string", checks: { format: "email" } }, ["a@b.co"], [
    ["nonsense", 'a string of the format email, found "nonsense"'],
  ]],
  ["a format of a later version", { kind: "string", checks: { format: "iban" } }, ["nonsense"], []],
  ["uniqueItems", array(number, { checks: { uniqueItems: true } }), [[], [1, 2]], [
    [[1, 2, 1], "different items, found the one at 2 twice"],
  ]],
  ["uniqueItems of objects", array({ kind: "unknown" }, { checks: { uniqueItems: true } }), [
    [{ a: 1 }, { a: 2 }, "1", 1, 1n + 2n ** 60n, [1], [1, 2]],
  ], [[[{ a: 1, b: [2] }, { b: [2], a: 1 }], "different items, found the one at 1 twice"]]],
  ["uniqueItems of instances", array(object({ id: number }), { checks: { uniqueItems: true } }), [
    [new Numbered(1), new Numbered(2)],
  ], [
    [[new Numbered(1), new Numbered(1)], "different items, found the one at 1 twice"],
    [[{ id: 1, seen: true }, { id: 1, seen: false }], "different items, found the one at 1 twice"],
  ]],
  ["uniqueItems of what is rounded", array({ kind: "number", format: "f32" }, { checks: { uniqueItems: true } }), [], [
    [[0.1, 0.5, 0.1 + 1e-12], "different items, found the one at 2 twice"],
  ]],
  ["uniqueItems of sets", array(set(string), { checks: { uniqueItems: true } }), [[new Set("ab"), new Set("a")]], [
    [[new Set("ab"), new Set("ba")], "different items, found the one at 1 twice"],
  ]],
  ["uniqueItems of anything", array(object({ "a?": unknown }), { checks: { uniqueItems: true } }), [], [
    [[{ a: 1 }, { a: 1n }], "different items, found the one at 1 twice"],
    [[{}, { a: undefined }], "different items, found the one at 1 twice"],
  ]],
  ["items of a set", { kind: "set", items: string, checks: { maxItems: 1 } }, [new Set(["a"])], [
    [new Set(["a", "b"]), "at most 1 item, found 2"],
  ]],
  [
    "minProperties",
    { ...object({ "a?": number, "b?": number }), checks: { minProperties: 1 } } as Type,
    [{ a: 1 }, { b: 2, a: 1 }],
    [[{}, "at least 1 property, found 0"], [{ a: undefined }, "at least 1 property, found 0"]],
  ],
  ["propertyNames", { ...record(number), checks: { propertyNames: { patterns: ["^[a-z]$"] } } } as Type, [{ x: 1 }], [
    [{ X: 1 }, 'a string that matches /^[a-z]$/, found "X"'],
  ]],
  ["maxProperties", { ...record(number), checks: { maxProperties: 1 } } as Type, [{}, { x: 1 }], [
    [{ x: 1, y: 2 }, "at most 1 property, found 2"],
  ]],
];

for (const [name, type, right, wrong] of CASES) {
  test(`${name} is enforced in both directions`, () => {
    for (const value of right) expect([value, refusals(type, value)]).toEqual([value, ["", ""]]);
    for (const [value, message] of wrong) expect(refusals(type, value)).toEqual([message, message]);
  });
}

test("comparing the items of an array leaves nothing behind for the next member that is tried", () => {
  const item = union(object({ n: stringOf({ maxLength: 1 }) }), object({ n: stringOf({ minLength: 3 }) }));
  const items = array(item, { checks: { uniqueItems: true } });
  const type = union(
    object({ items, name: stringOf({ maxLength: 1 }), t: string }),
    // The literal comes first, so that the second item stands where the first one stood.
    object({ items, name: stringOf({ minLength: 2 }), t: literal("xy") }),
  );
  const value = { items: [{ n: "a" }, { n: "bbb" }, { n: "c" }], name: "zz", t: "xy" };
  expect(refusals(type, value)).toEqual(["", ""]);
});

test("a caller takes results that only the constraints outside of the fingerprint refuse", () => {
  const checked: Type = { kind: "string", checks: { format: "email" } };
  const service = schema({ f: method([checked], checked), g: method([string], string) });
  expect(service.methods["f"]!.gene).toBe(service.methods["g"]!.gene);
  const codec = compileMethod(service, "f");
  const plain = compileMethod(service, "g");
  const writer = new GrowableBuffer();
  plain.result.encode("nonsense", writer);
  expect(codec.result.decode(writer.written(), 0, writer.length)).toBe("nonsense");
  expect(() => codec.result.encode("nonsense", new GrowableBuffer())).toThrow(
    "result: expected a string of the format email",
  );
  expect(() => codec.args.encode(["nonsense"], new GrowableBuffer())).toThrow(
    "args[0]: expected a string of the format email",
  );
});
