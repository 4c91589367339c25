import { expect, test } from "bun:test";
import { readSource } from "../testing/fixture.ts";

const PACK = {
  "node_modules/pack/package.json": '{ "types": "index.d.ts" }',
  "node_modules/pack/index.d.ts": `export interface App { (request: object): void; (a: 1, b: 2): void; use(): void }
    export declare function app(): App;
    export declare function memoized(): { (id: number): string; clear(): void };`,
};

test("an app of a package is no method and gets a note, unless it is marked; a wrapped function is one", async () => {
  const { schema, warnings = [] } = await readSource({
    ...PACK,
    "service.ts": `import { app, memoized } from "pack";
      export const server = app();
      /** For tests. @internal */
      export const quiet = app();
      /** @internal */
      export function reset() {}
      /** @internal */
      export const unknown: any = 1;
      export const name = memoized();`,
  });
  expect(Object.keys(schema.methods)).toEqual(["name"]);
  expect(warnings.map(({ path, line }) => [path, line])).toEqual([["server", 2]]);
});

test("a function or member that is marked as internal is no method, unless it is a handler", async () => {
  const { schema } = await readSource({
    "service.ts": `import { method } from "cell";
      /** Takes what cannot be sent. @internal */
      export function helper(callback: () => void) {}
      /** @internal */
      export const nightly = method({ cron: "@daily" }, () => {});
      /** Writes to ops@internal.example. */
      export function alert() {}
      export default class { open() {}
        /** @internal */
        wipe() {} }`,
  });
  expect(Object.keys(schema.methods)).toEqual(["alert", "nightly", "open"]);
});

test("the labels of a tuple are recorded, and make no other species", async () => {
  const read = async (type: string) => (await readSource(`export function f(value: ${type}) {}`)).schema;
  const labelled = await read("[lat: number, lon?: number] | [x: number, y?: number]");
  expect(labelled.methods["f"]!.params[0]!.type).toMatchObject({ items: [{ label: expect.any(String) }, {}] });
  expect(labelled.species).toBe((await read("[number, number?]")).species);
});

test("a getter that gives objects is not sent beside data, and that is said", async () => {
  const { schema, warnings = [] } = await readSource({
    "service.ts": `class Vector { x = 1; get size() { return 1; } get opposite(): Vector { return this; }
      private get hidden() { return 1; } }
      export const f = () => new Vector();`,
  });
  expect(schema.types["Vector"]!.type).toMatchObject({ properties: { x: {}, size: { optional: true } } });
  expect(JSON.stringify(schema)).not.toMatch(/opposite|hidden/);
  expect(warnings.map(({ path }) => path)).toEqual([expect.stringContaining("opposite")]);
});

test.each([
  ["console.log(1);", true],
  ['import "./other.ts";', true],
  ["const server = Bun.serve({});", true],
  ["export default { fetch() {} };", true],
  ["const service = { greet() {} }; export default service;", false],
  ["function forgotten() {} const known = new Map(); export const answer = 42; interface A {}", false],
])("whether %j is a program", async (text, expected) => {
  expect((await readSource({ "service.ts": text, "other.ts": "" })).isProgram === true).toBe(expected);
});

test("a program that starts only as the main module is warned", async () => {
  const { warnings = [] } = await readSource({ "service.ts": "export {};\nif (import.meta.main) console.log(1);" });
  expect(warnings.map(({ path, line }) => [path, line])).toEqual([["import.meta.main", 2]]);
});
