import { afterAll, expect, test } from "bun:test";
import { GrowableBuffer } from "../../../base/mod.ts";
import { compileMethod } from "../../codec/mod.ts";
import type { Type } from "../../types/schema.ts";
import { typeLine } from "../../types/type_text_for_messages.ts";
import { problemsOf, readSource, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

/** The result of `f`, its names followed once, and what the package "pkg" declares. */
async function resultOf(source: string, declarations = ""): Promise<string> {
  const { schema } = await readSource({
    "service.ts": source,
    "node_modules/pkg/package.json": JSON.stringify({ name: "pkg", types: "index.d.ts" }),
    "node_modules/pkg/index.d.ts": `${declarations}\nexport {};`,
  });
  const shown = (type: Type): string => typeLine(type, (name) => name);
  const { result } = schema.methods["f"]!;
  return shown(result.kind === "ref" ? schema.types[result.name]!.type : result);
}

/** The same for an imported type. */
function imported(type: string, declarations: string): Promise<string> {
  const name = /^\w+/.exec(type)![0];
  return resultOf(`import type { ${name} } from "pkg"; export declare const f: () => ${type};`, declarations);
}

test("an interface that only names a container is that container", async () => {
  expect(await resultOf(`interface Names extends Array<string> {} export const f = (): Names => [];`)).toBe("string[]");
  expect(await resultOf(`interface Names extends ReadonlyArray<string> {} export const f = (): Names => [];`))
    .toBe("string[]");
  expect(
    await resultOf(`interface List<T> extends Array<T> {} interface Ids extends List<number> {}
    export const f = (): { a: List<string>; b: Ids } => null!;`),
  ).toBe("{ a: ListOfString; b: Ids }");
  expect(await resultOf(`interface Tags extends Set<string> {} export const f = (): Tags => null!;`))
    .toBe("Set<string>");
  expect(
    await resultOf(`interface Prices extends Map<string, number> { readonly __brand: 1 }
    export const f = (): Prices => null!;`),
  ).toBe("Map<string, number>");
  const [problem] = await problemsOf(`interface Page extends Array<string> { next: string }
    export const f = (): Page => null!;`);
  expect(problem!.message).toBe("what extends string[] cannot cross the wire");
});

test("an empty interface is an object without properties, {} is an object with any", async () => {
  expect(await resultOf(`interface Marker {} export const f = (): Marker => ({});`)).toBe("{}");
  expect(await resultOf(`export const f = (): Record<string, never> => ({});`)).toBe("{}");
  expect(await resultOf(`export const f = (): { [name: string]: never } => ({});`)).toBe("{}");
  expect(await resultOf(`export const f = (): {} => ({});`)).toBe("{ [name: string]: unknown }");
  expect(await resultOf(`export function f() { return {}; }`)).toBe("{}");
  expect(await imported("Marked", `export type Marked = { at: object };`)).toBe("{ at: { [name: string]: unknown } }");
});

test("any means unknown in the types of a package, and as what any property may be", async () => {
  expect(await imported("Feature", `export interface Feature { id: any; tags: any[]; more?: Record<string, any> }`))
    .toBe("{ id: unknown; tags: unknown[]; more?: { [name: string]: unknown } }");
  expect(await imported("Box<string>", `export interface Box<T, M = any> { value: T; meta: M }`))
    .toBe("{ value: string; meta: unknown }");
  expect(await resultOf(`export const f = (): Record<string, any> => ({});`)).toBe("{ [name: string]: unknown }");
  expect(await resultOf(`export const f = (): { [name: string]: any } | null => null;`))
    .toBe("{ [name: string]: unknown } | null");
  const problems = await problemsOf(
    `export const f = (a: Record<string, Missing>, b: { [name: string]: any[] }) => 1;`,
  );
  expect(problems.map(({ message }) => message)).toEqual([
    "there is no type named Missing",
    "the type is any, which says nothing about what crosses the wire",
  ]);
});

test("brands of objects are not sent", async () => {
  const brands = [
    `type User = { name: string } & { readonly __brand: "User" };`,
    `type Brand<T, B> = T & { __tag: B }; type User = Brand<{ name: string }, "User">;`,
    `declare const brand: unique symbol; type User = { name: string } & { readonly [brand]: true };`,
    `interface User { name: string; readonly __brand: "User" }`,
  ];
  for (const brand of brands) {
    expect(await resultOf(`${brand} export const f = (): User => null!;`), brand).toBe("{ name: string }");
  }
  expect(await resultOf(`type User = { name: string } & { __typename: "User" }; export const f = (): User => null!;`))
    .toBe('{ name: string; __typename: "User" }');
  expect(await resultOf(`type User = { name: string } & { __brand?: "User" }; export const f = (): User => null!;`))
    .toBe('{ name: string; __brand?: "User" }');
});

test("numbers and templates can be keys, which are strings on the wire", async () => {
  const keys = ["number", "`data-${string}`", "`${number}px`", 'string & { __brand: "Id" }'];
  for (const key of keys) {
    expect(await resultOf(`export const f = (): Record<${key}, string> => ({});`), key)
      .toBe("{ [name: string]: string }");
  }
  expect(await resultOf(`export const f = (): { id: number; [key: \`x-\${string}\`]: string } => null!;`))
    .toBe("{ id: number; [name: string]: string }");
});

test("an intersection of lists is the narrowest, or a list of what all of them admit", async () => {
  expect(await resultOf(`export const f = (): string[] & unknown[] => [];`)).toBe("string[]");
  expect(await resultOf(`export const f = (): [string, number] & (string | number)[] => null!;`))
    .toBe("[string, number]");
  expect(await resultOf(`export const f = (): { a: string }[] & { b: number }[] => [];`))
    .toBe("{ a: string; b: number }[]");
  const [problem] = await problemsOf(`export const f = (): string[] & Set<string> => null!;`);
  expect(problem!.message).toBe("no value is both string[] and Set<string>");
});

test("getters are data, and optional beside other data of a class", async () => {
  expect(await imported("Row", `export interface Row { get id(): number; set id(value: number) }`))
    .toBe("{ id: number }");
  expect(await imported("Money", `export declare class Money { get amount(): number; add(other: Money): Money }`))
    .toBe("{ amount: number }");
  expect(await resultOf(`class Point { x = 1; get far() { return 2; } } export const f = () => new Point();`))
    .toBe("{ x: number; far?: number }");
});

test("a package's class that is text in JSON is text", async () => {
  const declarations = `declare const brand: unique symbol;
    declare class Impl { private readonly digits; toJSON(): string; add(other: Decimal): Decimal }
    export type Decimal = Impl & { readonly [brand]: "Decimal" };`;
  expect(await imported("Decimal", declarations)).toBe("string");
  const [problem] = await problemsOf(
    `class Own { #digits = ""; toJSON() { return ""; } } export const f = () => new Own();`,
  );
  expect(problem!.message).toContain("has private state");
});

test("an error in a package's types is sent as its data", async () => {
  const { schema } = await readSource({
    "service.ts": `import type { Answer, Log } from "pack";
      export function f(): Answer { return null!; } export function g(): Log { return null!; }`,
    "node_modules/pack/package.json": `{ "name": "pack", "types": "index.d.ts" }`,
    "node_modules/pack/index.d.ts": `
      export declare class Failure extends Error { code: string | undefined; protected __isFailure: boolean; toJSON(): object }
      export declare class Refusal extends Failure { status: number }
      export type Answer = { data: { id: string }; error: null } | { data: null; error: Refusal };
      export interface Log { last?: Error; errors: RangeError[] }`,
  });
  const text = { type: { kind: "string" } } as const;
  expect(schema.types["Refusal"]!.type).toEqual({
    kind: "object",
    properties: {
      status: { type: { kind: "number" } },
      code: { type: { kind: "string" }, optional: true },
      name: text,
      message: text,
    },
  });
  expect(schema.types["Log"]!.type).toMatchObject({
    properties: { last: { type: { properties: { name: text, message: text } } } },
  });
  const failed = { data: null, error: Object.assign(new TypeError("no"), { status: 5 }) };
  const writer = new GrowableBuffer();
  const { result } = compileMethod(schema, "f");
  result.encode(failed, writer);
  expect(result.decode(writer.bytes, 0, writer.length)).toEqual({
    data: null,
    error: { name: "TypeError", message: "no", status: 5 },
  });
  const [problem] = await problemsOf("export const f = (): { error: Error | null } => null!;");
  expect(problem!.message).toBe("Error cannot cross the wire");
});

test("what is wrong with a package's union is not for its users to change", async () => {
  const declarations = "export type Either = { list: Set<string> } | { list: string[] };";
  const [problem] = await problemsOf({
    "service.ts": `import type { Either } from "pkg"; export const f = (value: Either) => {};`,
    "node_modules/pkg/package.json": JSON.stringify({ name: "pkg", types: "index.d.ts" }),
    "node_modules/pkg/index.d.ts": declarations,
  });
  expect(problem!.hint)
    .toBe("it is a package's union: write a type of your own for what is needed of it, or take unknown");
});
