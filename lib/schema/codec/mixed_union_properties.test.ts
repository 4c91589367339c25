import { describe, expect, test } from "bun:test";
import { GrowableBuffer } from "../../base/mod.ts";
import type { Type } from "../types/schema.ts";
import { array, literal, map, nothing, number, object, record, string, union } from "../testing/type_builders.ts";
import { compileCodec } from "./mod.ts";

/** What arrives of a value; the message if it is refused. */
function arrived(type: Type, value: unknown): unknown {
  const codec = compileCodec(type, {}, "value");
  const writer = new GrowableBuffer();
  try {
    codec.encode(value, writer);
  } catch (error) {
    return (error as Error).message;
  }
  return codec.decode(writer.bytes, 0, writer.length);
}

const CONTACT = union(object({ email: string }), object({ phone: string }));

describe("an object with properties of several members of a union", () => {
  test("is refused with the name of the one that would be lost, and with what to do", () => {
    expect(arrived(CONTACT, { email: "a@b.c", phone: "555" })).toBe(
      "value.phone: would be lost: the value is sent as { email: string }, and no member of the union has all of its " +
        "properties. Leave this one out, or declare a member that has them all",
    );
    expect(arrived(array(CONTACT), [{ email: "a@b.c" }, { phone: "555", email: "a@b.c" }])).toStartWith(
      "value[1].phone: would be lost",
    );
  });

  test("is taken whole by a member that declares them all", () => {
    const type = union(object({ email: string }), object({ phone: string }), object({ email: string, phone: string }));
    const both = { email: "a@b.c", phone: "555" };
    expect([arrived(type, { email: "a@b.c" }), arrived(type, { phone: "555" }), arrived(type, both)]).toEqual([
      { email: "a@b.c" },
      { phone: "555" },
      both,
    ]);
    const onlyNumbers = union(object({ a: string }), object({ b: string }), object({ a: number, b: string }));
    expect(arrived(onlyNumbers, { a: 1, b: "" })).toEqual({ a: 1, b: "" });
    expect(arrived(onlyNumbers, { a: "", b: "" })).toContain("would be lost");
  });

  test("is refused if only an index signature declares the rest", () => {
    const type = union(object({ error: string }), record(number));
    expect(arrived(type, { error: "x" })).toEqual({ error: "x" });
    expect(arrived(type, { a: 1, b: 2 })).toEqual({ a: 1, b: 2 });
    expect(arrived(type, { error: "x", retries: 1 })).toStartWith("value.retries: would be lost");
  });

  test("is refused if a getter has the property", () => {
    class Person {
      email = "a@b.c";
      get phone(): string {
        return "555";
      }
    }
    expect(arrived(CONTACT, new Person())).toStartWith("value.phone: would be lost");
  });
});

test("an optional getter that throws fails the value, instead of passing for absent", () => {
  class User {
    tags: string[] = [];
    get first(): string {
      return this.tags[0]!.toUpperCase();
    }
  }
  const properties = { tags: { type: array(string) }, first: { type: string, optional: true as const } };
  expect(arrived({ kind: "object", properties }, new User())).toContain("undefined is not an object");
});

test("an object that would arrive empty is refused", () => {
  for (const value of [new URL("https://example.com"), new Error("lost"), new Blob(["lost"])]) {
    expect(arrived({ kind: "unknown" }, { value })).toContain("expected a value that can be sent");
  }
  expect(arrived({ kind: "object", properties: {}, index: string }, Promise.resolve({}))).toContain("expected");
});

test("properties that are undefined, methods, and those of no member do not count", () => {
  class Person {
    email = "a@b.c";
    age = 36;
    phone(): void {}
  }
  expect(arrived(CONTACT, { email: "a@b.c", phone: undefined })).toEqual({ email: "a@b.c" });
  expect(arrived(CONTACT, new Person())).toEqual({ email: "a@b.c" });
  expect(arrived(union(object({ size: number }), map(string, string)), new Map([["a", "b"]]))).toEqual(
    new Map([["a", "b"]]),
  );
  const answer = union(object({ data: string, error: nothing }), object({ data: nothing, error: string }));
  expect(arrived(answer, { data: "", error: null })).toEqual({ data: "", error: null });
});

test("a common tag decides alone, as it did in the first version", () => {
  const type = union(object({ kind: literal("a"), a: string }), object({ kind: literal("b"), b: string }));
  expect(arrived(type, { kind: "a", a: "x", b: "y" })).toEqual({ kind: "a", a: "x" });
});
