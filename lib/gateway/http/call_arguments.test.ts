import { expect, test } from "bun:test";
import type { Method, Param, Type } from "../../schema/mod.ts";
import { argumentsOfBody, argumentsOfQuery } from "./call_arguments.ts";

const NUMBER: Type = { kind: "number" };
const NUMBERS: Type = { kind: "array", items: NUMBER };
const POINT: Type = { kind: "object", properties: { x: { type: NUMBER }, tags: { type: NUMBERS, optional: true } } };

function taking(...params: Param[]): Method {
  return { gene: "", params, result: NUMBER };
}

test.each<[Type, string, unknown[]]>([
  [NUMBER, "100", [100]],
  [NUMBER, "[100]", [100]],
  [NUMBER, '{"value":100}', [100]],
  [NUMBER, "[]", []],
  [NUMBER, "[1,2]", [1, 2]],
  [NUMBERS, "[100]", [[100]]],
  [NUMBERS, '{"value":[100]}', [[100]]],
  [POINT, '{"x":1,"later":2}', [{ x: 1 }]],
  [POINT, '[{"x":1}]', [{ x: 1 }]],
  [{ kind: "unknown" }, '[{"value":1}]', [[{ value: 1 }]]],
  [{ kind: "map", key: NUMBER, value: NUMBER }, "[[1,2]]", [new Map([[1, 2]])]],
])("the body for one parameter is its value where it can be: %j, %s", (type, body, args) => {
  expect(argumentsOfBody(body, taking({ name: "value", type }), {})).toEqual(args);
});

test("digits without end are refused before they are converted", () => {
  const method = taking({ name: "value", type: { kind: "bigint" } });
  expect(() => argumentsOfBody(`"${"9".repeat(1000)}"`, method, {})).toThrow(
    "args[0]: expected an integer of at most 64 bits",
  );
});

test("a query names the fields of an only object, else the parameters", () => {
  const point = taking({ name: "point", type: POINT });
  expect(argumentsOfQuery("x=1&tags=2&tags=3&_=17&access_token=t", point, {})).toEqual([{ x: 1, tags: [2, 3] }]);
  expect(argumentsOfQuery('point={"x":1}', point, {})).toEqual([{ x: 1 }]);
  const several = taking({ name: "token", type: { kind: "string" } }, { name: "more", type: NUMBER, rest: true });
  expect(argumentsOfQuery("more=[1,2]&token=007", several, {})).toEqual(["007", 1, 2]);
  expect(() => argumentsOfQuery("tag=1", point, {})).toThrow('has no "tag". Did you mean tags?');
  expect(() => argumentsOfQuery("x=1&x=2", point, {})).toThrow('"x" is given twice');
});

test("a name in a query is never a path or a prototype", () => {
  const record = taking({ name: "all", type: { kind: "object", properties: {}, index: NUMBER } });
  const [value] = argumentsOfQuery("__proto__=1&a.999999=2", record, {});
  expect(Object.entries(value as object)).toEqual([["__proto__", 1], ["a.999999", 2]]);
});

test("a query keeps the + of base64 and an item in brackets, and refuses bytes that are not UTF-8", () => {
  const read = (type: Type, query: string) => argumentsOfQuery(query, taking({ name: "v", type }), {})[0];
  expect(read({ kind: "bytes" }, "v=+/+/")).toEqual(Uint8Array.fromBase64("+/+/"));
  expect(read({ kind: "array", items: { kind: "bytes" } }, 'v=[+"+/+/"]')).toEqual([Uint8Array.fromBase64("+/+/")]);
  expect(read({ kind: "array", items: { kind: "string" } }, "v=%5Bdraft%5D&v=b")).toEqual(["[draft]", "b"]);
  expect(read({ kind: "string" }, "v=100%+%C3%BC")).toBe("100% ü");
  expect(() => read({ kind: "string" }, "v=M%FCller")).toThrow("expected UTF-8");
});

test("a body that misspells the only parameter is refused", () => {
  const method = taking({ name: "dryRun", type: { kind: "boolean" }, optional: true });
  expect(() => argumentsOfBody('{"dry_run":true}', method, {})).toThrow("Did you mean dryRun?");
});

test("a query keeps the + of a date's offset", () => {
  const method = taking({ name: "at", type: { kind: "date" } });
  for (const text of ["2026-03-04T11:00:00+01:00", "2026-03-04+11:00:00+0100", "2026-03-04+11:00%20+01"]) {
    expect(argumentsOfQuery(`at=${text}`, method, {}), text).toEqual([new Date("2026-03-04T10:00:00Z")]);
  }
});
