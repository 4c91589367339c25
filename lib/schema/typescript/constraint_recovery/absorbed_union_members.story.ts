import { afterAll, expect, test } from "bun:test";
import { readSource, removeFolders } from "../testing/fixture.ts";
import { refuses } from "../testing/method_refuses_value.ts";

afterAll(removeFolders);

const TYPES = `
  import type { u8, u64 } from "cell";
  /** @pattern ^[0-9]+$ */ type Digits = string;
  /** @pattern ^[a-z]+$ */ type Letters = string;
  /** @minimum 1 */ type Positive = number;
  /** @minimum 1 */ type Big = bigint;
  /** @maximum 100 */ type Percent = u8;
  /** @minimum 1 */ type Serial = u64;
  /** @minLength 2 */ type Hash = Uint8Array;
  type Code = Digits | "none";
  type Words = "none" | "all";
  type Maybe<T> = T | null;
  enum Level { Off = -1, Auto = 0 }
  interface Page<T> { items: T[] }
  interface Row { code: Digits | "none"; maybe?: Digits | "none" }
`;

/** A type, values of it, and values that it refuses. */
const FORMS: { [type: string]: [right: unknown[], wrong: unknown[]] } = {
  'Digits | "none"': [["1", "none"], ["x"]],
  '"none" | Digits | null': [["1", "none", null], ["x"]],
  'Digits | "none" | undefined': [["1", "none", undefined], ["x"]],
  "Digits | Words | null": [["1", "none", "all"], ["x"]],
  "Code": [["1", "none"], ["x"]],
  'Code | "all" | null': [["1", "none", "all"], ["x"]],
  'Maybe<Digits | "none">': [["1", "none", null], ["x"]],
  'Page<Digits | "none">': [[{ items: ["1", "none"] }], [{ items: ["x"] }]],
  "Row": [[{ code: "none", maybe: "none" }, { code: "1", maybe: "1" }], [{ code: "x" }, { code: "1", maybe: "x" }]],
  'Partial<Row>["maybe"]': [["1", "none"], ["x"]],
  'Map<Digits | "none", 1>': [[new Map([["1", 1], ["none", 1]])], [new Map([["x", 1]])]],
  'Record<Digits | "none", 1>': [[{ "1": 1, none: 1 }], []],
  '{ a: Digits; b: 1 } | { a: "none"; b: 1; c: 1 }': [[{ a: "none", b: 1, c: 1 }], [{ a: "x", b: 1 }]],
  'Page<Digits> | Page<"none">': [[{ items: ["1"] }, { items: ["none"] }], [{ items: ["x"] }]],
  "Digits | string | null": [["x"], []],
  "Digits | string | undefined": [["x"], []],
  "Digits | Letters | null": [["1", "x"], []],
  "Digits | `x-${string}` | null": [["1", "x-a"], []],
  "Digits[] | string[] | null": [[["x"]], []],
  'Digits[] | "none" | null': [[["1"], "none"], [["none"]]],
  "Hash | Uint8Array | null": [[new Uint8Array(1)], []],
  "Positive | -1": [[1, -1], [0]],
  "Positive | Level | null": [[1, 0, -1], [-2]],
  "Positive | number | null": [[0], []],
  "Positive | u8 | null": [[0, 300], [-1]],
  'Positive | Digits | 0 | "none" | null': [[0, "none"], [-1, "x"]],
  "Big | 0n": [[1n, 0n], [-1n]],
  "u8 | -1 | 300": [[255, -1, 300], [256]],
  "Percent | 255": [[100, 255], [101]],
  "Maybe<Percent | 255>": [[100, 255], [101]],
  "Percent | u8 | null": [[101], [256]],
  "Serial | u64 | undefined": [[0n], [-1n]],
};

test("a union takes the members that the checker absorbs beside a constrained alias", async () => {
  const methods = Object.keys(FORMS).map((type, index) => `export function f${index}(value: ${type}): void {}`);
  const { schema } = await readSource(TYPES + methods.join("\n"));
  const mistakes = Object.entries(FORMS).flatMap(([type, [right, wrong]], index) => [
    ...right.filter((value) => refuses(schema, `f${index}`, value)).map((value) => [type, "refuses", value]),
    ...wrong.filter((value) => !refuses(schema, `f${index}`, value)).map((value) => [type, "takes", value]),
  ]);
  expect(mistakes).toEqual([]);
});

test("only a literal that the constraints refuse becomes a member", async () => {
  const { schema, warnings } = await readSource(`${TYPES}
    export function f(a: Digits | "none", b: Letters | "none", c: Maybe<Percent | 255>): void {}
    export function g(a: Record<Digits | "none", 1>): void {}`);
  const [a, b] = schema.methods["f"]!.params.map(({ type }) => type);
  expect(a).toEqual({ kind: "union", members: [{ kind: "ref", name: "Digits" }, { kind: "literal", value: "none" }] });
  expect(b).toEqual({ kind: "ref", name: "Letters" });
  expect(JSON.stringify(schema).match(/"value":255/g)).toHaveLength(1);
  expect(warnings?.map(({ path }) => path)).toEqual(["g → args[0]"]);
});
