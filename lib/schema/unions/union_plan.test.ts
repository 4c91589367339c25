import { describe, expect, test } from "bun:test";
import { seededRandom } from "../../base/mod.ts";
import { FINDINGS_MAX } from "./decision_automaton.ts";
import type { Type } from "../types/schema.ts";
import {
  array,
  bigint,
  boolean,
  bytes,
  date,
  definitions,
  integer,
  literal,
  map,
  nothing,
  number,
  object,
  record,
  ref,
  set,
  string,
  stringOf,
  tuple,
  undefinedType,
  union,
  unknown,
} from "../testing/type_builders.ts";
import { unionMembers } from "../types/resolve_type.ts";
import { nilMeaning, unionPlan } from "./union_plan.ts";

describe("members that begin differently on the wire", () => {
  test("are told apart by their category, literals by their value", () => {
    const type = union(
      nothing,
      boolean,
      number,
      literal("a"),
      literal("b"),
      string,
      bytes,
      date,
      array(string),
      record(string),
    );
    const plan = unionPlan(type, {});
    expect(plan.admitsNull).toBe(true);
    expect(plan.booleans).toEqual([false, true]);
    expect(plan.strings).toEqual(["a", "b"]);
    expect([plan.number, plan.string, plan.bytes, plan.date, plan.list, plan.map].map((member) => member?.kind))
      .toEqual(["number", "string", "bytes", "date", "array", "object"]);
  });

  test("are found through names and unions inside the union, each once", () => {
    const types = definitions({ A: union(literal("a"), ref("B")), B: union(literal("b"), literal("a")), C: ref("A") });
    expect(unionPlan(union(ref("C"), ref("A"), nothing), types).strings).toEqual(["a", "b"]);
  });

  test("may be one literal of boolean", () => {
    expect(unionPlan(union(literal(true), string), {}).booleans).toEqual([true]);
  });
});

describe("objects", () => {
  const one = object({ same: literal("x"), kind: literal("one") });
  const two = object({ same: literal("x"), kind: union(literal("two"), literal(2)) });

  test("are told apart by the first property with different literals in all", () => {
    const plan = unionPlan(union(one, two, nothing), {});
    expect(plan.objects!.property).toBe("kind");
    expect(plan.objects!.members.map((member) => member.values)).toEqual([["one"], ["two", 2]]);
  });

  test("may use booleans for it", () => {
    const plan = unionPlan(
      union(object({ ok: literal(true), v: string }), object({ ok: literal(false), e: string })),
      {},
    );
    expect(plan.objects!.property).toBe("ok");
  });

  test("without such a property are told apart by what each can have", () => {
    const optional = object({ "kind?": literal("one") });
    expect(unionPlan(union(optional, two), {}).maps!.tests.map((test) => test.at)).toEqual(["kind"]);
  });
});

describe("members that begin alike", () => {
  /** What each value is taken for, as the index of the member; several that mean the same as a list. */
  function chosen(type: Type, ...values: object[]): unknown[] {
    const { lists, maps } = unionPlan(type, {});
    const decision = lists ?? maps!;
    return values.map((value) => {
      const choice = decision.chosen(decision.ofValue(value)).map((member) => unionMembers(type, {}).indexOf(member));
      return choice.length === 1 ? choice[0] : choice;
    });
  }

  test("are told apart by null against something", () => {
    const type = union(object({ data: string, error: nothing }), object({ data: nothing, error: string }));
    expect(chosen(type, { data: "a", error: null }, { data: null, error: "b" }, { data: null, error: null }))
      .toEqual([0, 1, 1]);
  });

  test("are told apart by absence, and a value may have more than its type declares", () => {
    const type = union(
      object({ id: string, "deleted?": undefinedType, email: string }),
      object({ id: string, deleted: literal(true) }),
    );
    expect(chosen(type, { id: "a", email: "b" }, { id: "a", deleted: true }, { id: "a", email: "b", deleted: true }))
      .toEqual([0, 1, 1]);
  });

  test("are told apart in two steps", () => {
    const type = union(
      object({ kind: literal("a"), sub: literal(1) }),
      object({ kind: literal("a"), sub: literal(2) }),
      object({ kind: literal("b"), "sub?": string }),
    );
    expect(chosen(type, { kind: "a", sub: 1 }, { kind: "a", sub: 2 }, { kind: "b" }, { kind: "b", sub: "x" }))
      .toEqual([0, 1, 2, 2]);
  });

  test("are told apart by a property that others lack, so that none is lost", () => {
    const type = union(object({ a: string }), object({ a: string, b: string }), object({ a: string, "c?": string }));
    expect(chosen(type, { a: "" }, { a: "", b: "" }, { a: "", c: "" }, { a: "", b: 5 })).toEqual([[0, 2], 1, 2, 1]);
  });

  test("are told apart by the kind of what is inside, and by the length of tuples", () => {
    expect(chosen(union(object({ v: string }), object({ v: number })), { v: "" }, { v: 1 })).toEqual([0, 1]);
    expect(chosen(union(array(string), array(number)), ["a"], [1], [])).toEqual([0, 1, [0, 1]]);
    expect(chosen(union(tuple([string]), tuple([string, string])), ["a"], ["a", "b"])).toEqual([0, 1]);
  });

  test("can be many", () => {
    const members = Array.from(
      { length: 100 },
      (_, index) => object({ kind: literal(index >> 1), "own?": string, [index % 2 === 0 ? "even" : "odd"]: number }),
    );
    expect(chosen(union(...members), { kind: 0, even: 1 }, { kind: 31, odd: 1 }, { kind: 49, odd: 1, own: "" }))
      .toEqual([0, 63, 99]);
  });

  test("may be a Map or a Set where no other member can look like it", () => {
    expect(chosen(union(map(string, string), object({ id: number })), new Map([["id", "a"]]), { id: 1 })).toEqual([
      0,
      1,
    ]);
    expect(chosen(union(set(string), tuple([number])), new Set(), [1])).toEqual([0, 1]);
  });
});

describe("scalars of one category", () => {
  test("are tried in their order, those that keep more of a number first", () => {
    const f32: Type = { kind: "number", format: "f32" };
    const { scalars } = unionPlan(union(f32, integer("u8"), number), {});
    expect(scalars.number!.map(({ kind, ...rest }) => [kind, rest])).toEqual([
      ["number", {}],
      ["integer", { format: "u8" }],
      ["number", { format: "f32" }],
    ]);
    expect(unionPlan(union(string, stringOf({ maxLength: 3 })), {}).scalars.string).toHaveLength(2);
  });
});

describe("members that would read one value differently are refused with that value", () => {
  const CASES: [Type, string][] = [
    [union(array(string), set(number)), "cannot tell Set<number> and string[] in one union apart: new Set() of the"],
    [union(map(string, string), record(string)), 'wrap each in an object with a property such as kind: "map"'],
    [union(object({ a: set(string) }), object({ a: array(string) })), "{ a: [] } of the first"],
    [union(object({ a: object({ "b?": string }) }), object({ a: object({ "c?": string }) })), "{ a: { c: ... } }"],
    [union(object({ a: array(bigint) }), object({ a: array(number) })), "add a property to both that differs"],
    [union(object({ a: unknown }), object({ a: map(string, string) })), "{ a: new Map() }"],
    [union(unknown, string), "write unknown alone"],
  ];
  for (const [type, message] of CASES) {
    test(message, () => {
      expect(() => unionPlan(type, {})).toThrow(message);
    });
  }

  test("and so is a union of nothing but itself", () => {
    expect(() => unionPlan(ref("A"), definitions({ A: union(ref("A"), string) }))).toThrow("a union contains itself");
    expect(() => unionPlan(ref("A"), definitions({ A: ref("B"), B: ref("A") }))).toThrow(
      '"A" is only defined by itself',
    );
  });
});

test("nil is null, undefined or nothing", () => {
  expect(nilMeaning(union(string, nothing, undefinedType), {})).toBe("null");
  expect(nilMeaning(union(string, undefinedType), {})).toBe("undefined");
  expect(nilMeaning(ref("A"), definitions({ A: nothing }))).toBe("null");
  expect(nilMeaning(unknown, {})).toBe("null");
  expect(nilMeaning(string, {})).toBe("none");
});

test("whatever values come, what is remembered of telling members apart is bounded", () => {
  const names = Array.from({ length: 24 }, (_, index) => `p${index}`);
  const text = { type: { kind: "string" }, optional: true } as const;
  const members = names.map((left): Type => ({
    kind: "object",
    properties: Object.fromEntries(names.filter((name) => name !== left).map((name) => [name, text])),
  }));
  const decision = unionPlan({ kind: "union", members }, {}).maps!;
  const random = seededRandom(1);
  for (let round = 0; round < 5_000; round++) {
    decision.ofValue(Object.fromEntries(names.filter(() => random() < 0.5).map((name) => [name, "x"])));
  }
  const reached = new Set([decision.start, decision.startOfCollection, decision.startOfOther]);
  for (const { next } of reached) for (const rows of next.values()) rows.forEach((one) => one && reached.add(one));
  expect(reached.size).toBeLessThanOrEqual(FINDINGS_MAX);
});
