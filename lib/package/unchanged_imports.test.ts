import { expect, test } from "bun:test";
import { finishSchema, type Schema, type Type } from "../schema/mod.ts";
import { differOnlyInUnused } from "./unchanged_imports.ts";

const TEXT: Type = { kind: "string" };
const FLAG: Type = { kind: "boolean" };

/** A catalog whose `find` reaches the type Book through a list, and whose `shelf` reaches Shelf. */
function catalog(book: Type, shelf: Type): { catalog: Schema } {
  const methods = {
    find: { params: [], result: { kind: "array", items: { kind: "ref", name: "Book" } } as Type },
    shelf: { params: [], result: { kind: "ref", name: "Shelf" } as Type },
  };
  return {
    catalog: finishSchema({ name: "catalog", methods, types: { Book: { type: book }, Shelf: { type: shelf } } }),
  };
}

test("imports differ only in unused types if no imported method reaches the change", () => {
  const differs = (imports: { catalog: Schema }, names: string[] | undefined): boolean =>
    differOnlyInUnused(catalog(TEXT, TEXT), { imports, remoteImports: names ? { catalog: names } : {} });
  expect(differs(catalog(TEXT, FLAG), ["find"])).toBeTrue();
  expect(differs(catalog(FLAG, TEXT), ["find"])).toBeFalse();
  expect(differs(catalog(TEXT, FLAG), ["*"])).toBeFalse();
  expect(differs(catalog(TEXT, FLAG), undefined)).toBeFalse();
});
