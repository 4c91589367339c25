import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { compareMethods, parseSchema, type Schema } from "../../schema/mod.ts";
import { generateSchemas } from "./testing/generate_schema.ts";
import { PROCESS_SCHEMA } from "./process_schema_subset.ts";
import { AGENT_SCHEMA } from "./agent_schema.ts";

test('the schemas are what the interfaces say; "make vectors" writes them again', async () => {
  for (const [file, text] of Object.entries(await generateSchemas())) {
    expect(readFileSync(join(import.meta.dir, file), "utf8"), file).toBe(text);
  }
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
