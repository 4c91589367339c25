import { heapStats } from "bun:jsc";
import { expect, test } from "bun:test";
import { CellError, GrowableBuffer } from "../../base/mod.ts";
import type { Type } from "../types/schema.ts";
import { array, definitions, number, object, ref, string, stringOf, union } from "../testing/type_builders.ts";
import { compileCodec } from "./mod.ts";

const SHORT_OR_LONG = union(stringOf({ maxLength: 3 }), stringOf({ minLength: 6 }));

test("scalars that one member has refused are not remembered", () => {
  const codec = compileCodec(array(SHORT_OR_LONG), {}, "value");
  const values = Array.from({ length: 20_000 }, (_, index) => `number ${index}`);
  const objects = (): number => {
    Bun.gc(true);
    return heapStats().objectCount;
  };
  let last = "number";
  let remembered = 0;
  let before = 0;
  Object.defineProperty(values, 0, { get: () => (before = objects(), "number") });
  Object.defineProperty(values, values.length - 1, {
    get: () => (remembered = Math.max(remembered, objects() - before), last),
  });
  codec.encode(values, new GrowableBuffer());
  last = "abcd";
  expect(() => codec.encode(values, new GrowableBuffer())).toThrow(
    "value[19999]: expected at most 3 characters, found 4",
  );
  expect(remembered).toBeLessThan(values.length / 4);
});

test("a message whose values would be read again too often is refused with a reason", () => {
  const link = (maxLength: number): Type =>
    object({ "next?": ref("Chain"), "numbers?": array(number), name: stringOf({ maxLength }) });
  const types = definitions({ Chain: union(link(1), link(2), link(3)) });
  const plain = definitions({
    Chain: object({ "next?": ref("Chain"), "numbers?": array(number), name: string }),
  });
  let value: object = { numbers: new Array<number>(100_000).fill(1), name: "abc" };
  for (let depth = 0; depth < 100; depth++) value = { next: value, name: "abc" };
  const writer = new GrowableBuffer();
  compileCodec(ref("Chain"), plain, "value").encode(value, writer);
  const decode = (): unknown => compileCodec(ref("Chain"), types, "value").decode(writer.bytes, 0, writer.length);
  expect(decode).toThrow(CellError);
  expect(decode).toThrow("found by reading at most 8388608 values again");
});
