import { afterAll, expect, test } from "bun:test";
import type { Schema } from "../../types/schema.ts";
import { readSource, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

async function schemaOf(source: string): Promise<Schema> {
  return (await readSource(source)).schema;
}

/** What is computed, and the same written out by hand. */
const CASES: [name: string, computed: string, written: string][] = [
  [
    "PartialOfConfig",
    `interface Config { name: string; overrides?: Partial<Config> }
     export const f = (value: Config) => {};`,
    `interface Config { name: string; overrides?: Overrides }
     interface Overrides { name?: string; overrides?: Overrides }
     export const f = (value: Config) => {};`,
  ],
  [
    "PickOfCategory",
    `interface Category { id: number; name: string; children: Pick<Category, "id" | "children">[] }
     export const f = (value: Category) => {};`,
    `interface Category { id: number; name: string; children: Child[] }
     interface Child { id: number; children: Child[] }
     export const f = (value: Category) => {};`,
  ],
  [
    "Recursive",
    `interface Row { id: number; next?: Omit<Row, "id"> & { at: Date } }
     export const f = (value: Row) => {};`,
    `interface Row { id: number; next?: Next }
     interface Next { at: Date; next?: Next }
     export const f = (value: Row) => {};`,
  ],
  [
    "DeepPartial",
    `type DeepPartial<T> = T extends (infer E)[] ? DeepPartial<E>[]
       : T extends object ? { [K in keyof T]?: DeepPartial<T[K]> } : T;
     interface Tree { label: string; kind: { a: string } | { b: number }; left?: Tree; children: Tree[] }
     export const f = (value: DeepPartial<Tree>) => {};`,
    `interface Part { label?: string; kind?: { a?: string } | { b?: number }; left?: Part; children?: Part[] }
     export const f = (value: Part) => {};`,
  ],
];

for (const [name, computed, written] of CASES) {
  test(`a computed type that encloses itself is read as if it were written out: ${name}`, async () => {
    const schema = await schemaOf(computed);
    const expected = await schemaOf(written);
    expect(schema.species).toBe(expected.species);
    expect(Object.keys(schema.types)).toContain(name);
  });
}

test("a computed type that does not enclose itself stays without a name", async () => {
  const { methods, types } = await schemaOf(`interface Person { name: string; friend?: Person }
    export const f = (one: Partial<Person>, other: Partial<Person>) => {};`);
  expect(Object.keys(types)).toEqual(["Person"]);
  expect(methods["f"]!.params.map(({ type }) => type.kind)).toEqual(["object", "object"]);
});

test("a computed type that encloses itself keeps the constraints of its properties", async () => {
  const { types } = await schemaOf(`/** @minLength 3 */ type Slug = string;
    interface Config { name: Slug; overrides?: Partial<Config> }
    export const f = (value: Partial<Config>) => {};`);
  expect(types["PartialOfConfig"]!.type).toMatchObject({
    properties: { name: { type: { kind: "ref", name: "Slug" } } },
  });
  expect(types["Slug"]!.type).toEqual({ kind: "string", minLength: 3 });
});
