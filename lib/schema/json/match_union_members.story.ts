import { describe, expect, test } from "bun:test";
import { CellError, GrowableBuffer, seededRandom } from "../../base/mod.ts";
import { propertySeeds } from "../../base/testing/mod.ts";
import { compileCodec, type Definitions, type Method, randomValue, type Type, unionPlan } from "../mod.ts";
import { randomMixedObject } from "../testing/random_mixed_object.ts";
import { TypeGenerator } from "../testing/random_type.ts";
import {
  array,
  date,
  literal,
  map,
  nothing,
  number,
  object,
  ref,
  string,
  stringOf,
  union,
} from "../testing/type_builders.ts";
import { typeLine } from "../types/type_text_for_messages.ts";
import { exampleWords, FROM_PROGRAM, fromJson, parseJson, readArguments, toJson } from "./mod.ts";
import { PieceReader } from "./long/parse_long_json.ts";

const SEEDS = propertySeeds();
const TYPES_PER_SEED = 40;
const VALUES_PER_TYPE = 6;
/** JSON writes all of these as text, or loses what they are. */
const IS_LOSSY = /Date|bigint|unknown/;

function arrived(value: unknown, type: Type, definitions: Definitions = {}): unknown {
  const codec = compileCodec(type, definitions, "value");
  const writer = new GrowableBuffer();
  codec.encode(value, writer);
  return codec.decode(writer.bytes, 0, writer.length);
}

function unlessRefused(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    if (error instanceof CellError) return undefined;
    throw error;
  }
}

function methodOf(type: Type): Method {
  return { gene: "", params: [{ name: "value", type }], result: type };
}

const DRAWN: { [types: string]: (generator: TypeGenerator) => Type } = {
  "unions whose members begin alike": (generator) => generator.alike(),
  "types with constraints outside the fingerprints": (generator) => generator.constrained(),
};

describe.each(Object.keys(DRAWN))("values of %s", (types) => {
  for (const seed of SEEDS) {
    test(`come back from JSON and from the command line (seed ${seed})`, () => {
      const random = seededRandom(seed);
      const generator = new TypeGenerator(random);
      for (let count = 0; count < TYPES_PER_SEED;) {
        const type = DRAWN[types]!(generator);
        const shown = typeLine(type, (name) => name);
        if (IS_LOSSY.test(shown)) continue;
        count++;
        for (let index = 0; index < VALUES_PER_TYPE; index++) {
          const value = randomValue(type, {}, random);
          const json = JSON.stringify(toJson(value, type, {}));
          // Numbers that JSON does not have are written as text.
          if (/NaN|Infinity/.test(json)) continue;
          expect(arrived(fromJson(parseJson(json, "json"), type, {}, "value"), type), `${shown}: ${json}`)
            .toEqual(arrived(value, type));
          const inPieces = fromJson(new PieceReader(json, "json", 1).read(), type, {}, "value");
          expect(arrived(inPieces, type), `${shown}, in pieces: ${json}`).toEqual(arrived(value, type));
          const { args } = readArguments([json], "f", methodOf(type), {});
          expect(arrived(args[0], type), `${shown}: ${json}`).toEqual(arrived(value, type));
        }
      }
    });
  }
});

for (const seed of SEEDS) {
  test(`JSON and words with properties of two members are refused or read with all of them (seed ${seed})`, () => {
    const random = seededRandom(seed);
    const generator = new TypeGenerator(random);
    for (let count = 0; count < TYPES_PER_SEED;) {
      const type = generator.alike();
      const shown = typeLine(type, (name) => name);
      if (IS_LOSSY.test(shown) || unionPlan(type, {}).maps === undefined) continue;
      count++;
      for (let index = 0; index < VALUES_PER_TYPE; index++) {
        const mixed = randomMixedObject(type, {}, random);
        if (mixed === undefined) continue;
        const json = JSON.stringify(mixed);
        const readers = [
          () => fromJson(parseJson(json, "json"), type, {}, "value"),
          () => fromJson(parseJson(json, "json"), type, {}, "value", FROM_PROGRAM),
          () => readArguments([json], "f", methodOf(type), {}).args[0],
        ];
        for (const read of readers) {
          const back = unlessRefused(() => arrived(read(), type));
          const names = back === undefined ? [] : Object.keys(mixed);
          for (const name of names) expect(Object.hasOwn(back as object, name), `${shown}: ${json}`).toBe(true);
        }
      }
    }
  });
}

const FOUND = union(
  object({ id: string, "deleted?": { kind: "undefined" }, email: string, tags: array(string) }),
  object({ id: string, deleted: literal(true), at: date }),
);

test("words of a command line give the parts of the member that they belong to", () => {
  const read = (...words: string[]): unknown => readArguments(words, "f", methodOf(FOUND), {}).args[0];
  expect(read("id=1", "email=a@b.c", "tags=x", "tags=y")).toEqual({ id: "1", email: "a@b.c", tags: ["x", "y"] });
  expect(read("id=1", "deleted=true", "at=2026-01-31")).toEqual({ id: "1", deleted: true, at: new Date("2026-01-31") });
  expect(() => read("id=1", "emial=x")).toThrow("Did you mean email?");
  const words = exampleWords(methodOf(FOUND), {});
  expect(() => arrived(read(...words), FOUND)).not.toThrow();
});

test("what would be lost between two members is refused, whoever wrote it", () => {
  const contact = union(object({ email: string }), object({ phone: string }));
  const both = { email: "a@b.c", phone: "555" };
  const refusal = "value.phone: would be lost: the value is sent as { email: string }";
  expect(() => fromJson(both, contact, {}, "value")).toThrow(refusal);
  expect(() => fromJson(both, contact, {}, "value", FROM_PROGRAM)).toThrow(refusal);
  expect(fromJson({ email: "a@b.c", age: 36 }, contact, {}, "value", FROM_PROGRAM)).toEqual({ email: "a@b.c" });
  expect(() => readArguments(["email=a@b.c", "phone=555"], "f", methodOf(contact), {})).toThrow(
    "args[0].phone: would be lost",
  );
  const whole = union(object({ email: string }), object({ phone: string }), object({ email: string, phone: string }));
  expect(fromJson(both, whole, {}, "value")).toEqual(both);
  const tagged = union(object({ kind: literal("a") }), object({ kind: literal("b"), b: string }));
  expect(fromJson({ kind: "a", b: "" }, tagged, {}, "value", FROM_PROGRAM)).toEqual({ kind: "a" });
});

test("a name that another member has is refused with those of the right one", () => {
  const type = union(object({ ok: literal(true), value: string }), object({ ok: literal(false), error: string }));
  const read = (...words: string[]): unknown => readArguments(words, "f", methodOf(type), {}).args[0];
  expect(read("ok=false", "error=x")).toEqual({ ok: false, error: "x" });
  expect(() => read("ok=false", "value=x")).toThrow('the argument has no "value". It has ok, error.');
});

test("numbers are names where keys can be numbers", () => {
  const read = (type: Type): unknown => readArguments(["404=gone"], "f", methodOf(type), {}).args;
  expect(read(object({}, string))).toEqual([{ "404": "gone" }]);
  expect(read(string)).toEqual(["404=gone"]);
});

test("text in JSON is what the members can have there", () => {
  const type = union(object({ at: date, a: number }), object({ at: nothing, b: number }));
  expect(fromJson({ at: "2026-01-31", a: 1 }, type, {}, "value")).toEqual({ at: new Date("2026-01-31"), a: 1 });
  expect(fromJson({ at: null, b: 1 }, type, {}, "value")).toEqual({ at: null, b: 1 });
  const ids = union(map(number, string), object({ name: string }));
  expect(fromJson([[1, "a"]], ids, {}, "value")).toEqual(new Map([[1, "a"]]));
  expect(fromJson({ name: "a" }, ids, {}, "value")).toEqual({ name: "a" });
});

test("members that are only told apart by trying take no time that doubles with every level", () => {
  const link = (maxLength: number): Type => object({ "next?": ref("Chain"), name: stringOf({ maxLength }) });
  const definitions: Definitions = { Chain: { type: union(link(1), link(2), link(3)) } };
  const chain: Type = ref("Chain");
  let value: { name: string; next?: unknown } = { name: "abc" };
  for (let depth = 0; depth < 100; depth++) value = { name: "abc", next: value };
  expect(arrived(fromJson(value, chain, definitions, "value"), chain, definitions)).toEqual(value);
  let wrong: { name: string; next?: unknown } = { name: "abcd" };
  for (let depth = 0; depth < 100; depth++) wrong = { name: "abc", next: wrong };
  expect(() => arrived(wrong, chain, definitions)).toThrow("expected at most");
  expect(() => arrived(fromJson(wrong, chain, definitions, "value"), chain, definitions)).toThrow("expected at most");
});

test("values that have to be converted are checked once, however deep they are", () => {
  const link = (maxLength: number): Type =>
    object({ "next?": ref("Chain"), sizes: array(number), name: stringOf({ maxLength }) });
  const definitions: Definitions = { Chain: { type: union(link(1), link(2), link(3)) } };
  const sizes = Array.from({ length: 5000 }, (_, index) => index);
  const chain = (name: string): object => {
    let value: object = { name, sizes };
    for (let depth = 0; depth < 60; depth++) value = { name: "abc", sizes, next: value };
    return value;
  };
  const read = (value: object): unknown => fromJson(value, ref("Chain"), definitions, "args[0]");
  const before = process.cpuUsage();
  expect(read(chain("abc"))).toEqual(chain("abc"));
  // Checking each level again took more than twenty seconds.
  expect(process.cpuUsage(before).user / 1000).toBeLessThan(10_000);
  const codec = compileCodec(ref("Chain"), definitions, "args[0]");
  expect(() => codec.encode(read(chain("abcd")), new GrowableBuffer())).toThrow(/^args\[0\]\.next.*expected at most/);
});
