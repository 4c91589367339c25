/** The types that the built-in macros are tested with, and that their genes are the hashes of. */
import { join } from "node:path";
import { loadBuiltInMacro } from "../../../../lib/codegen/mod.ts";
import type { MacroInput, Schema } from "../../../../lib/schema/mod.ts";
import * as t from "../../../../lib/schema/testing/type_builders.ts";
import { readService } from "../../../../lib/schema/typescript/mod.ts";
import { NAMES_SCHEMA } from "../../clients/services/awkward_names_schema.ts";

/** The input for a type with these properties. Names that end with "?" are optional. */
export function inputOf(name: string, properties: Parameters<typeof t.object>[0], options = {}): MacroInput {
  const type = t.object(properties);
  if (type.kind !== "object") throw new Error("expected an object");
  return { name, type, types: {}, options };
}

/** A type with one optional property for each method: its first parameter. */
function sampleOf(name: string, { methods, types }: Schema, without: readonly string[] = []): MacroInput {
  const kept = Object.entries(methods).filter(([method]) => !without.includes(method));
  return {
    ...inputOf(name, Object.fromEntries(kept.map(([method, { params }]) => [`${method}?`, params[0]!.type]))),
    types,
  };
}

async function read(name: string, file: string): Promise<MacroInput> {
  const options = { name: "sample", remoteDeclarations: () => undefined };
  return sampleOf(name, (await readService(join(import.meta.dir, file), options)).schema);
}

/** Every type of examples/types.ts. */
const CATALOGUE: MacroInput = await read("Catalogue", "../../../../examples/types.ts");

/** The types of edge_case_types.ts. */
const CORNERS: MacroInput = await read("Corners", "edge_case_types.ts");

/** Patterns whose parts mean something else to Rust or Python. */
export const PATTERNS: readonly string[] = String.raw`
  ^\d+$ ^\D\W\S$ ^[\w-]+$ ^[^\s]$ ^[\D]$ ^.$ ^[^]$ ^[]?$ \bx\b x\B ^\p{L}+$ ^[+--&&~~|[]+$ ^[\b\0\cJ\/]$ ^\u{1f991}$
  ^\ud83e\udd91$ ^(?<a>x)\k<a>$ ^(?:(x)|y)\1$ ^(?=.*\d)\w+$ (?<!x)y$ ^"#'$ ^(x+)+$
`.trim().split(/\s+/);

const patterns = inputOf(
  "Patterns",
  Object.fromEntries(PATTERNS.map((pattern, index) => [`p${index}?`, t.stringOf({ pattern })])),
);

/** All samples that a macro takes. The last three have parts of the same names, and share a package in the tests. */
export function samplesFor(macro: string): MacroInput[] {
  const unnameable = macro === "go" ? ["properties", "optionalProperties", "tags"] : [];
  const order = inputOf("Order", { item: t.object({ kind: t.union(t.literal("a"), t.literal("b")) }) });
  const orderItem = inputOf("OrderItem", { kind: t.union(t.literal("a"), t.literal("b")) });
  return [
    CATALOGUE,
    CORNERS,
    sampleOf("Names", NAMES_SCHEMA, unnameable),
    patterns,
    { ...CATALOGUE, name: "Twin" },
    order,
    orderItem,
  ];
}

/** The files that a macro writes for its samples, by path. */
export function sampleFiles(macro: string): { [path: string]: string } {
  return Object.assign({}, ...samplesFor(macro).map((input) => loadBuiltInMacro(macro)!.expand(input).files));
}
