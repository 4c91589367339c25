import { afterAll, expect, test } from "bun:test";
import { readSource, removeFolders } from "../testing/fixture.ts";
import { refuses } from "../testing/method_refuses_value.ts";

afterAll(removeFolders);

const ALIASES = `
  /** @pattern ^[a-z]+$ */ type Slug = string;
  /** @minItems 1 */ type Many<T> = T[];
  /** @minimum 1 */ type Positive = number;
`;
const TYPES = `
  interface Page<Item> { items: Item[]; next?: string }
  type Maybe<Value> = Value | null;
  interface Post { slug: Slug; tags: Slug[]; by?: Slug }
  interface SlugPage extends Page<Slug> { total: number }
  interface Tree<T> { value: T; children: Tree<T>[] }
  type DeepPartial<T> = { [K in keyof T]?: DeepPartial<T[K]> };
  type DeepReadonly<T> = T extends (infer E)[] ? readonly DeepReadonly<E>[]
    : T extends object ? { readonly [K in keyof T]: DeepReadonly<T[K]> } : T;
  type ElementOf<T> = T extends readonly (infer E)[] ? E : T;
  type Result<V, F = string> = { ok: true; value: V } | { ok: false; error: F };
  class Box<T> { constructor(readonly value: T) {} }
`;

/** A type, a value of it, and one that only the constraint of an alias refuses. */
const FORMS: { [type: string]: [right: unknown, wrong: unknown] } = {
  "Page<Slug>": [{ items: ["a"] }, { items: ["A"] }],
  "Maybe<Slug>": [null, "A"],
  'Post["slug"]': ["a", "A"],
  'Post["tags"][number]': ["a", "A"],
  "Awaited<Promise<Slug>>": ["a", "A"],
  "Extract<Slug | number, string>": ["a", "A"],
  "Exclude<Slug | null, null>": ["a", "A"],
  "NonNullable<Slug | null>": ["a", "A"],
  "ReturnType<() => Slug>": ["a", "A"],
  "SlugPage": [{ items: ["a"], total: 1 }, { items: ["A"], total: 1 }],
  "Record<Slug, number>": [{ a: 1 }, { A: 1 }],
  "Partial<Record<Slug, Positive>>": [{ a: 1 }, { a: 0 }],
  "{ [name: Slug]: number }": [{ a: 1 }, { A: 1 }],
  "Map<Slug, Maybe<Slug>>": [new Map([["a", null]]), new Map([["a", "A"]])],
  "Partial<Page<Slug>>": [{}, { items: ["A"] }],
  "Readonly<Page<Slug>>": [{ items: [] }, { items: ["A"] }],
  'Pick<Page<Slug>, "items">': [{ items: [] }, { items: ["A"] }],
  'Omit<Page<Slug>, "next">': [{ items: [] }, { items: ["A"] }],
  "DeepPartial<Page<Slug>>": [{}, { items: ["A"] }],
  "DeepReadonly<Page<Slug>>": [{ items: ["a"] }, { items: ["A"] }],
  "ElementOf<Slug[]>": ["a", "A"],
  "Tree<Slug>": [{ value: "a", children: [] }, { value: "a", children: [{ value: "A", children: [] }] }],
  "Result<number, Slug>": [{ ok: true, value: 1 }, { ok: false, error: "A" }],
  "Box<Slug>": [{ value: "a" }, { value: "A" }],
  "[Maybe<Slug>, ...Maybe<Slug>[]]": [["a", null], ["a", "A"]],
  "Many<string>": [["A"], []],
  "Page<Many<Slug>>": [{ items: [["a"]] }, { items: [[]] }],
  'Slug & { readonly __brand?: "x" }': ["a", "A"],
  "Page<Positive>": [{ items: [1] }, { items: [0] }],
};

function source(aliases: string): string {
  const methods = Object.keys(FORMS).map((type, index) => `export function f${index}(value: ${type}): void {}`);
  return `${aliases}${TYPES}${methods.join("\n")}`;
}

test("the constraints of an alias hold wherever the type gets to", async () => {
  const { schema, warnings } = await readSource(source(ALIASES));
  const wrong = Object.entries(FORMS).flatMap(([type, [right, refused]], index) => [
    ...(refuses(schema, `f${index}`, right) ? [`${type} refuses what it should take`] : []),
    ...(refuses(schema, `f${index}`, refused) ? [] : [`${type} takes what it should refuse`]),
  ]);
  expect(wrong).toEqual([]);
  expect(warnings).toBeUndefined();
});

test("constraints that were lost until now do not change the fingerprints", async () => {
  const generic = (aliases: string): string =>
    `${aliases}${TYPES}
    export function f(page: Page<Slug>, maybe: Maybe<Positive>, tree: Tree<Slug>): Promise<Page<Slug>> { return null!; }`;
  const { schema } = await readSource(generic(ALIASES));
  const { schema: plain } = await readSource(generic(ALIASES.replace(/\/\*\*.*?\*\//g, "")));
  expect(schema.species).toBe(plain.species);
  expect(JSON.stringify(schema)).toContain('"checks"');
});

test("a result whose type is inferred promises nothing", async () => {
  const { schema } = await readSource(`${ALIASES}
    export const longest = (slugs: Slug[]) => slugs.reduce((a, b) => a.length > b.length ? a : b, "");
    export const first = (slugs: Slug[]): Slug | null => slugs[0] ?? null;
  `);
  expect(schema.methods["longest"]!.result).toEqual({ kind: "string" });
});

test("types of files and packages keep theirs", async () => {
  const { schema } = await readSource({
    "service.ts": `import type { Id } from "pack"; import type { Slug } from "./types.ts";
      interface Pair<A, B> { a: A; b: B } export function f(value: Pair<Id, Slug>): void {}`,
    "types.ts": "/** @maxLength 3 */ export type Slug = string;",
    "node_modules/pack/package.json": `{ "name": "pack", "types": "index.d.ts" }`,
    "node_modules/pack/index.d.ts": "/** @format uuid */ export type Id = string;",
  });
  expect(refuses(schema, "f", { a: "01890a5d-ac96-774b-bcce-b302099a8057", b: "abc" })).toBe(false);
  expect(refuses(schema, "f", { a: "x", b: "abc" })).toBe(true);
  expect(refuses(schema, "f", { a: "01890a5d-ac96-774b-bcce-b302099a8057", b: "abcd" })).toBe(true);
});

test("where either of two constraints may hold, a warning says that neither is enforced", async () => {
  const { warnings } = await readSource(`${ALIASES} /** @format uuid */ type Uuid = string; type Maybe<T> = T | null;
    export function f(value: Maybe<Slug | Uuid>): void {}
    export function g(value: Maybe<Slug | string>): void {}`);
  expect(warnings?.map(({ path, message }) => `${path}: ${message}`)).toEqual([
    "f → args[0]: constraints of an alias or a property cannot be followed through this type and are not enforced; " +
    "write them at the property or the parameter",
  ]);
});

test("utilities that go into every object leave branded strings alone", async () => {
  const { schema } = await readSource(`type Id = string & { readonly __brand: "Id" };
    type DeepPartial<T> = { [K in keyof T]?: DeepPartial<T[K]> };
    export function f(value: DeepPartial<{ a: { id: Id } }>): void {}`);
  expect(schema.types["Id"]!.type).toEqual({ kind: "string" });
  expect(refuses(schema, "f", { a: { id: "x" } })).toBe(false);
});
