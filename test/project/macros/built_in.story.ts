import { expect, test } from "bun:test";
import { builtInMacros, loadBuiltInMacro } from "../../../lib/codegen/mod.ts";
import type { MacroInput } from "../../../lib/schema/mod.ts";
import * as t from "../../../lib/schema/testing/type_builders.ts";
import { inputOf, sampleFiles } from "./models/samples.ts";

const files = (macro: string, input: MacroInput) => loadBuiltInMacro(macro)!.expand(input).files!;
const order = (options: object): MacroInput => inputOf("Order", { item: t.string }, options);

test("the gene of each built-in macro is the hash of its output", () => {
  const hashOf = (macro: string) => Bun.SHA256.hash(JSON.stringify(sampleFiles(macro)), "hex").slice(0, 16);
  const table = (gene: (macro: string) => string) => builtInMacros().map((macro) => `${macro} ${gene(macro)}`);
  expect(table((macro) => loadBuiltInMacro(macro)!.gene), "write the new gene into built_in_macros.ts")
    .toEqual(table(hashOf));
  expect(loadBuiltInMacro("constructor")).toBeUndefined();
});

test.each([
  ["pydantic", "OrderItem", {}, "order_item.py"],
  ["pydantic", "Order", { out: "models/" }, "models/order.py"],
  ["dataclass", "Order", { out: "models/plain.py" }, "models/plain.py"],
  ["pydantic", "Token", {}, "token_model.py"],
  ["go", "OrderTest", {}, "order_test_model.go"],
  ["rust", "Match", {}, "match_model.rs"],
  ["java", "Order", {}, "OrderModel.java"],
  ["c", "Order", {}, "order.h"],
  ["c", "Time", {}, "time_model.h"],
  ["jsonschema", "Order", {}, "order.schema.json"],
])("%s writes %s with %j to %s", (macro, name, options, path) => {
  expect(Object.keys(files(macro, inputOf(name, {}, options)))).toEqual([path]);
});

test("the package of a Go file is its folder, unless the tag names one", () => {
  expect(files("go", order({}))["order.go"]).toContain("\npackage main\n");
  expect(files("go", order({ out: "shop/" }))["shop/order.go"]).toContain("\npackage shop\n");
  expect(files("go", order({ package: "orders" }))["order.go"]).toContain("\npackage orders\n");
});

const withPattern = (pattern: string): MacroInput => inputOf("Order", { item: t.stringOf({ pattern }) });
const wide = inputOf("Wide", Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`p${index}`, t.number])));

test.each<[string, string, MacroInput]>([
  ["pydantic", 'there is no option "ou". Did you mean', order({ ou: "a.py" })],
  ["go", 'there is no option "flavour". It takes out and package.', order({ flavour: "x" })],
  ["pydantic", 'out="models": expected a file that ends with .py, or a folder', order({ out: "models" })],
  ["pydantic", "Python has a module of this name", order({ out: "json.py" })],
  ["go", "expected the name of a Go package", order({ package: "a\nb" })],
  ["java", "expected the name of a Java package", order({ package: "a;b" })],
  ["java", "Try OrderModel.java", order({ out: "Order.java" })],
  ["java", '"Wide" has more parts than a Java record can have', wide],
  ["go", 'Order: a JSON tag of Go cannot name the property "a,b"', inputOf("Order", { "a,b": t.string })],
  ["pydantic", "/(?<=a+)b/: it has a lookbehind of varying length", withPattern("(?<=a+)b")],
  ["pydantic", "\\p beside a lookaround", withPattern("(?=a)\\p{L}")],
])("%s refuses: %s", (macro, message, input) => {
  expect(() => files(macro, input)).toThrow(message);
});
