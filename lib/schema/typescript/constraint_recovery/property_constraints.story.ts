import { afterAll, expect, test } from "bun:test";
import { refuses } from "../testing/method_refuses_value.ts";
import { readSource, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

const TYPES = `
  interface Post {
    /** @maxLength 3 */ name: string;
    /** @minimum 1 */ votes?: number;
    /** @minItems 1 */ tags: string[];
    by: { /** @pattern ^[a-z]+$ */ slug: string };
  }
  interface Box<T> { /** @maxLength 3 */ name: T; /** @minItems 1 */ all: T[]; rest: number }
  interface Pair<A, B> { /** @minimum 1 */ a: A; /** @minLength 2 */ b: B }
  class Point { /** @minimum 1 */ x = 1; constructor(/** @minimum 1 */ readonly y: number) {} }
  type DeepPartial<T> = { [K in keyof T]?: DeepPartial<T[K]> };
  type Prefixed<T> = { [K in keyof T as \`x_\${K & string}\`]: T[K] };
  type Without<T, K> = { [P in keyof T as P extends K ? never : P]: T[P] };
  type Nullable<T> = { [K in keyof T]: T[K] | null };
  type Lists<T> = { [K in keyof T]: T[K][] };
  type NameOf<T> = T extends { name: infer N } ? N : never;
`;

const POST = { name: "a", tags: ["a"], by: { slug: "a" } };

/** A type, a value of it, and one that only the constraint of a property refuses. */
const FORMS: { [type: string]: [right: unknown, wrong: unknown] } = {
  "Partial<Post>": [{}, { name: "long" }],
  "Box<string>": [{ name: "a", all: ["a"], rest: 1 }, { name: "long", all: ["a"], rest: 1 }],
  "Partial<Box<string>>": [{ name: "a" }, { name: "long" }],
  "Readonly<Box<string>>": [{ name: "a", all: ["a"], rest: 1 }, { name: "a", all: [], rest: 1 }],
  "Required<Box<string>>": [{ name: "a", all: ["a"], rest: 1 }, { name: "long", all: ["a"], rest: 1 }],
  'Omit<Box<string>, "rest">': [{ name: "a", all: ["a"] }, { name: "long", all: ["a"] }],
  'Pick<Box<string>, "name">': [{ name: "a" }, { name: "long" }],
  "Box<string> & { more: boolean }": [
    { name: "a", all: ["a"], rest: 1, more: true },
    { name: "long", all: ["a"], rest: 1, more: true },
  ],
  "Box<string> & Pair<number, string>": [
    { name: "a", all: ["a"], rest: 1, a: 1, b: "ab" },
    { name: "a", all: ["a"], rest: 1, a: 1, b: "a" },
  ],
  "DeepPartial<Post>": [{ by: {} }, { by: { slug: "A" } }],
  "DeepPartial<{ post: Post }>": [{ post: {} }, { post: { votes: 0 } }],
  "Prefixed<Post>": [
    { x_name: "a", x_tags: ["a"], x_by: { slug: "a" } },
    { x_name: "long", x_tags: ["a"], x_by: { slug: "a" } },
  ],
  'Without<Post, "by">': [{ name: "a", tags: ["a"] }, { name: "a", tags: [] }],
  "Nullable<Post>": [{ ...POST, name: null, votes: null }, { ...POST, name: "long", votes: 1 }],
  'Lists<Pick<Post, "name">>': [{ name: ["a"] }, { name: ["long"] }],
  'Post["name"]': ["a", "long"],
  'Post["by"]["slug"]': ["a", "A"],
  'NonNullable<Post["votes"]>': [1, 0],
  'Box<string>["all"]': [["a"], []],
  "NameOf<Post>": ["a", "long"],
  'Record<"a", Post["name"]>': [{ a: "a" }, { a: "long" }],
  'Point["x"]': [1, 0],
  'Point["y"]': [1, 0],
  "Partial<Point>": [{}, { x: 0 }],
};

test("the constraints of a property hold wherever it gets to", async () => {
  const methods = Object.keys(FORMS).map((type, index) => `export function f${index}(value: ${type}): void {}`);
  const { schema, warnings } = await readSource(TYPES + methods.join("\n"));
  const wrong = Object.entries(FORMS).flatMap(([type, [right, refused]], index) => [
    ...(refuses(schema, `f${index}`, right) ? [`${type} refuses what it should take`] : []),
    ...(refuses(schema, `f${index}`, refused) ? [] : [`${type} takes what it should refuse`]),
  ]);
  expect(wrong).toEqual([]);
  expect(warnings).toBeUndefined();
});

const HITS = `
  interface Hit { kind: "hit"; /** @minimum 1 */ rank: number; /** @maxLength 3 */ name: string; /** @pattern a */ by: string }
  interface Ad { kind: "ad"; /** @minimum 1 */ rank: number; /** @minLength 5 */ name: string; /** @pattern a */ by: string }
  interface Tip { /** @maximum 5 */ rank: number; by: string }
`;

test("a property that was made from those of a union has what all of them say", async () => {
  const { schema, warnings } = await readSource(`${HITS}
    export function f(value: Omit<Hit | Ad, "kind">): void {}
    export function g(value: Pick<Hit | Tip, "rank" | "by">): void {}`);
  for (const name of ["long", "longer"]) expect(refuses(schema, "f", { rank: 1, name, by: "a" })).toBe(false);
  expect(refuses(schema, "f", { rank: 0, name: "a", by: "a" })).toBe(true);
  expect(refuses(schema, "f", { rank: 1, name: "a", by: "b" })).toBe(true);
  expect(refuses(schema, "g", { rank: 0, by: "b" })).toBe(false);
  expect(warnings?.map(({ path }) => path)).toEqual(["f → args[0]", "g → args[0]"]);
});

test("each member of a union keeps its own constraints", async () => {
  const { schema, warnings } = await readSource(`${HITS}
    type Without<T, K extends PropertyKey> = T extends unknown ? Omit<T, K> : never;
    interface Box<T> { /** @maxLength 3 */ name: T }
    interface Crate<T> { /** @minLength 5 */ name: T; more: T }
    export function f(value: Without<Hit | Ad, "rank">): void {}
    export function g(value: Readonly<Box<string>> | Readonly<Crate<string>>): void {}`);
  expect(refuses(schema, "f", { kind: "hit", name: "abc", by: "a" })).toBe(false);
  expect(refuses(schema, "f", { kind: "hit", name: "abcde", by: "a" })).toBe(true);
  expect(refuses(schema, "f", { kind: "ad", name: "abcde", by: "a" })).toBe(false);
  expect(refuses(schema, "f", { kind: "ad", name: "abc", by: "a" })).toBe(true);
  expect(refuses(schema, "g", { name: "abcde" })).toBe(true);
  expect(refuses(schema, "g", { name: "abc", more: "" })).toBe(true);
  expect(refuses(schema, "g", { name: "abcde", more: "" })).toBe(false);
  expect(warnings).toBeUndefined();
});

test("a file whose properties got constraints by that is the species that it was in the first release", async () => {
  const { schema } = await readSource(`
    interface Post { /** @maxLength 3 */ name: string; /** @minimum 1 */ votes?: number }
    interface Box<T> { /** @maxLength 3 */ name: T; /** @minItems 1 */ all: T[] }
    interface Hit { /** @minimum 1 */ rank: number; kind: "hit" }
    interface Ad { /** @minimum 1 */ rank: number; kind: "ad" }
    type Prefixed<T> = { [K in keyof T as \`x_\${K & string}\`]: T[K] };
    export function f(
      a: Partial<Box<string>>, b: Prefixed<Post>, c: Post["name"], d: Omit<Hit | Ad, "kind">, e: Partial<Post>,
    ): Promise<Readonly<Box<string>>> { return null!; }`);
  expect(schema.species).toBe("f022ff84a689def7");
  expect(JSON.stringify(schema)).toContain('"checks"');
});

test("recursive intersections have constraints of their own", async () => {
  const { schema, warnings } = await readSource(`interface Base { a: string }
    type Node = Base & { /** @minProperties 2 */ next?: Node; /** @minProperties 2 */ last?: Node; /** @minLength 1 */ s?: string };
    export function f(value: Partial<Node>): void {}`);
  expect(refuses(schema, "f", { next: { a: "", next: { a: "", s: "x" } } })).toBe(false);
  expect(refuses(schema, "f", { next: { a: "" } })).toBe(true);
  expect(refuses(schema, "f", { next: { a: "", next: { a: "", s: "" } } })).toBe(true);
  expect(Object.keys(schema.types).filter((name) => !/^\w+$/.test(name))).toEqual([]);
  expect(warnings).toBeUndefined();
});
