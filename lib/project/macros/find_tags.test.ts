import { expect, test } from "bun:test";
import { loadCompiler } from "../../schema/typescript/mod.ts";
import { findTags } from "./find_tags.ts";

const compiler = await loadCompiler();

function find(text: string) {
  return findTags(compiler, compiler.createSourceFile("/shop.ts", text, compiler.ScriptTarget.Latest, true));
}

function tagsOf(text: string) {
  return find(text).types.flatMap(({ name, tags }) => tags.map(({ macro, options }) => [name, macro, options]));
}

test("tags keep their order, and options may be quoted or go on in the next line", () => {
  const text = `f(); /** An order. @expand b.two @expand a-1.one out=a/b.py title="say \\"hi\\" @expand no.tag"
    *   empty= other='x y'
    * More words. @expand a.three*/ export class Order {}`;
  expect(tagsOf(text)).toEqual([
    ["Order", "b.two", {}],
    ["Order", "a-1.one", { out: "a/b.py", title: 'say "hi" @expand no.tag', empty: "", other: "x y" }],
    ["Order", "a.three", {}],
  ]);
});

test.each([
  'const text = "/** @expand a.b */";',
  "const text = `${1} /** @expand a.b */`;",
  "// @expand a.b\n",
  "/* @expand a.b */",
  "/** Write `x @expand a.b` here. */",
  "/**\n * ```\n * @expand a.b\n * ```\n */",
  "/** @expand */",
  "/** Greets. Pass @expand to get details. */",
  "/**\n * @expand Options of the call.\n */",
  "/** @expand e.g. this */",
  "/**\n * @expand\n * @expandType a.b\n * @extends a.b\n */",
])("%j is no tag", (before) => {
  expect(find(`${before} export interface Order {}`)).toEqual({ types: [], warnings: [], mistakes: [] });
});

test.each(["expnad", "Expand", "expands"])("@%s gets a warning", (word) => {
  expect(find(`/** @${word} a.b */ export interface Order {}`).warnings).toEqual([
    `/shop.ts:1:5: @${word} is no tag of cell and does nothing. Did you mean @expand?`,
  ]);
});

test.each([
  ["/** @expand a.b */ export type Order = {};", "write `export interface Order`"],
  ['/** @expand a.b */ export type Kind = "a" | "b";', "tag an `export interface` that has a property of that type"],
  ["/** @expand a.b */ interface Order {} export { Order };", "write `export interface Order`"],
  ["/** @expand a.b */ export default class Order {}", "write `export class Order`"],
  ["namespace N { /** @expand a.b */ export interface Order {} }", "at the top level"],
  ["export interface Order { /** @expand a.b */ item: string }", "belongs in the comment of"],
  ["export interface Order {} /** @expand a.b */", "belongs in the comment of"],
  ["/** @expand a.b out */ export interface Order {}", "expected an option"],
  ['/** @expand a.b out="open */ export interface Order {}', "expected an option"],
  ["/** @expand a.b out=1 out=2 */ export interface Order {}", "given twice"],
])("%s is refused", (text, message) => {
  expect(find(text).mistakes.map(({ error }) => error.message)).toEqual([expect.stringContaining(message)]);
});

test("a tag with one word gets a warning", () => {
  expect(find("/** @expand audit */ export interface Order {}").warnings).toEqual([
    expect.stringContaining("expected SERVICE.MACRO"),
  ]);
});
