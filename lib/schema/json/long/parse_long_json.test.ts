import { expect, test } from "bun:test";
import { inLongRun } from "../../../base/testing/mod.ts";
import { GrowableBuffer, seededRandom } from "../../../base/mod.ts";
import { compileCodec, type Type } from "../../mod.ts";
import * as t from "../../testing/type_builders.ts";
import { FROM_PROGRAM, fromJson, parseJson } from "../mod.ts";
import { NestingGauge } from "./nesting_gauge.ts";
import { parseLongJson, PieceReader } from "./parse_long_json.ts";

test.each([
  "9007199254740993",
  "[-9223372036854775808, 18446744073709551615, 1234567890123456, 1]",
  '{"a":{"b":[9007199254740993]},"9007199254740993":"9007199254740993"}',
  '["\\" 9007199254740993", "\\\\", 9007199254740993, "\\u00229007199254740993"]',
  "[0.90071992547409931, 9007199254740993.5, 9007199254740993e1, 1e-0000000000000001]",
  '{"__proto__":9007199254740993}',
])("%s is read as `cell call` reads it", (text) => {
  expect(parseLongJson(text, "the body")).toStrictEqual(parseJson(text, "the body"));
});

test("a long integer makes no wrong JSON right", () => {
  expect(() => parseLongJson("{9007199254740993:1}", "the body")).toThrow("the body: expected JSON");
});

test("depth is refused in a long text and in arriving bytes, and brackets in strings do not count", () => {
  expect(() => parseLongJson("[".repeat(1_000_000), "the body")).toThrow("the body: values are nested deeper than 500");
  const gauge = new NestingGauge("the body");
  for (const part of ['["\\', '"', "[".repeat(1000), '\\\\",', "[]".repeat(1000), '{"a":'.repeat(499)]) {
    gauge.add(Buffer.from(part));
  }
  expect(() => gauge.add(Buffer.from("["))).toThrow("nested deeper");
});

function outcomeOf(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    return { refused: (error as { code?: string }).code };
  }
}

inLongRun("a text with one changed character is JSON in pieces exactly if it is JSON whole", () => {
  const text =
    '{"a":[1,[2,3,{"b":"],\\"[","c":[]}],4] ,"d":{"e":5,"e":6,"f":[7,8,9]},"g":[[[1,2,3]]],"d":{"h":[0,0,0]}}';
  const random = seededRandom(1);
  const below = (count: number): number => Math.floor(random() * count);
  for (let round = 0; round < 5000; round++) {
    const at = below(text.length + 1);
    const changed = text.slice(0, at) + '[]{},:"1 \\'.charAt(below(12)) + text.slice(at + below(2));
    const plain = (read: () => unknown) => outcomeOf(() => JSON.parse(JSON.stringify(read())));
    expect(plain(() => new PieceReader(changed, "", 1 + below(4)).read()), changed).toEqual(
      plain(() => parseJson(changed, "")),
    );
  }
});

test.each<[Type, string]>([
  [t.set(t.union(t.number, t.string)), '[1,"1",1,2,3,2]'],
  [t.set(t.date), "[1,1,1,1]"],
  [t.record(t.date), '{"a":"soon","b":2,"c":3,"a":4}'],
  [t.map(t.number, t.array(t.bigint)), '{"1":["1","2","3"],"2":[],"3":[9007199254740993]}'],
  [t.object({ a: t.array(t.date) }), '{"later":[1,2,3],"a":[1,2,3],"b":1}'],
  [t.object({ a: t.array(t.date) }), '{"a":[1,2,3,"soon"]}'],
  [{ kind: "object", properties: { dryRun: { type: t.number, optional: true } } }, '{"a":1,"b":2,"dry_run":3}'],
  [t.unknown, '{"a":[1,2,{"b":1,"c":2,"b":3}],"d":null}'],
  [t.unknown, '{"a":1,"b":2,"__proto__":3}'],
])("views arrive as whole values do: %#", (type, text) => {
  const codec = compileCodec(type, {}, "value");
  const arrived = (json: unknown): unknown =>
    outcomeOf(() => {
      const buffer = new GrowableBuffer();
      codec.encode(fromJson(json, type, {}, "value", FROM_PROGRAM), buffer);
      return codec.decode(buffer.bytes, 0, buffer.length);
    });
  expect(arrived(new PieceReader(text, "", 1).read())).toEqual(arrived(parseJson(text, "")));
});
