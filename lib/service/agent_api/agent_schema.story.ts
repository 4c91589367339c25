import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { compareMethods, parseSchema, type Schema } from "../../schema/mod.ts";
import { declarationsIn, generateSchemas } from "./testing/generate_schema.ts";
import { PROCESS_SCHEMA } from "./process_schema_subset.ts";
import { AGENT_SCHEMA } from "./agent_schema.ts";
import type { AgentMethods } from "./agent_methods.ts";
import document from "./schema.json" with { type: "json" };

// The type check fails if the generator has overlooked a signature.
document.methods satisfies Record<keyof AgentMethods, unknown>;

test('the schemas are what the interfaces say; "make vectors" writes them again', async () => {
  for (const [file, text] of Object.entries(await generateSchemas())) {
    expect(readFileSync(join(import.meta.dir, file), "utf8"), file).toBe(text);
  }
});

test("a signature has to say who may call it, in tags that exist", () => {
  const read = (members: string) => declarationsIn(`export interface SomeApi {\n${members}\n}\n`);
  expect(read("  /** Doc. */\n  long(\n    a: string,\n  ): Promise<void>; // @remote @idempotent")).toEqual([
    { name: "long", api: "SomeApi", doc: "Doc.", tags: ["@remote", "@idempotent"] },
  ]);
  expect(() => read("  bare(): Promise<void>;\n  next(): Promise<void>; // @remote")).toThrow(
    "behind bare says who may",
  );
  expect(() => read("  typo(): Promise<void>; // @process @unsandboxd")).toThrow("the tags of typo are among");
  expect(() => read("  both(): Promise<void>; // @local @remote")).toThrow("both is @local");
});

test("the schemas are valid and have the fingerprints that they claim", () => {
  const { partOf, ...processSchema } = PROCESS_SCHEMA;
  for (const schema of [AGENT_SCHEMA, processSchema]) expect(parseSchema(schema)).toEqual(schema);
  expect(partOf.species).toBe(AGENT_SCHEMA.species);
});

test("a method has the same fingerprint in the small schema", () => {
  expect(Object.keys(PROCESS_SCHEMA.methods).length).toBeGreaterThan(0);
  for (const [name, { gene }] of Object.entries(PROCESS_SCHEMA.methods)) {
    expect(gene, name).toBe(AGENT_SCHEMA.methods[name]!.gene);
  }
});

test("a command and an agent from before suspects were told of, and those of now, understand each other", () => {
  const before: Schema = structuredClone(AGENT_SCHEMA);
  const { type } = before.types["CatalogInstance"]!;
  if (type.kind !== "object" || !delete type.properties["isSilent"]) throw new Error("there is no such property");
  const words = ["up", "degraded", "down"].map((value) => ({ kind: "literal" as const, value }));
  before.types["InstanceHealth"] = { type: { kind: "union", members: words } };
  for (const [caller, server] of [[before, AGENT_SCHEMA], [AGENT_SCHEMA, before]] as const) {
    for (const name of ["discover", "lookup", "watch"]) {
      const [asked, served] = [caller, server].map(({ methods, types }) => ({ method: methods[name]!, types }));
      expect(compareMethods(asked!, served!).filter(({ compatible }) => !compatible), name).toEqual([]);
    }
  }
});
