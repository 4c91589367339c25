import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert } from "../../../base/mod.ts";
import type { Schema } from "../../../schema/mod.ts";
import { readService } from "../../../schema/typescript/mod.ts";
import { type AgentMethods, METHODS } from "../method_table.ts";

/** The files that declare the methods, and the interfaces in them. */
const INTERFACES = {
  "supervision_api.ts": "AgentApi",
  "sandbox_api.ts": "SandboxApi",
  "scaling_api.ts": "ScalingApi",
  "cluster_api.ts": "ClusterApi",
  "fleet_api.ts": "FleetApi",
  "registry_api.ts": "RegistryApi",
  "secrets_api.ts": "SecretsApi",
  "authority_api.ts": "AuthorityApi",
  "process_counters_api.ts": "ReadingsApi",
  "events_api.ts": "EventsApi",
};

/** The texts of `schema.json`, which has every method, and of `process_schema.json`, which has those of `process`. */
export async function generateSchemas(): Promise<{ readonly [file: string]: string }> {
  const all = Object.keys(METHODS) as (keyof AgentMethods)[];
  const whole = await schemaOf(all);
  const part = await schemaOf(all.filter((name) => METHODS[name].process));
  const partOf = { species: whole.species, methods: Object.keys(whole.methods).sort() };
  return { "schema.json": textOf(whole), "process_schema.json": textOf({ ...part, partOf }, isDoc) };
}

async function schemaOf(names: readonly (keyof AgentMethods)[]): Promise<Schema> {
  const folder = mkdtempSync(join(tmpdir(), "cell-surface-"));
  try {
    const surface = join(folder, "surface.ts");
    writeFileSync(surface, surfaceText(names));
    const { schema } = await readService(surface, { name: "nucleus", remoteDeclarations: () => undefined });
    addComments(schema, new Set(names));
    for (const name of names) if (METHODS[name].idempotent) schema.methods[name]!.idempotent = true;
    return schema;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** `isLeftOut` picks what nobody reads. */
function textOf(schema: object, isLeftOut: (key: string, value: unknown) => boolean = () => false): string {
  return `${JSON.stringify(schema, (key, value) => (isLeftOut(key, value) ? undefined : value), 2)}\n`;
}

/** A property that is called "doc" has a type, which is no text. */
function isDoc(key: string, value: unknown): boolean {
  return key === "doc" && typeof value === "string";
}

/** The methods as the exports of a service's file: the agent itself is an object that needs a running node. */
function surfaceText(names: readonly string[]): string {
  return `import type { AgentMethods } from ${JSON.stringify(join(import.meta.dir, "../method_table.ts"))};
declare const api: AgentMethods;
export const { ${names.join(", ")} } = api;
`;
}

/** Takes the comments from the interfaces: a destructured export has none of its own. */
function addComments(schema: Schema, names: ReadonlySet<string>): void {
  for (const [file, name] of Object.entries(INTERFACES)) {
    const text = readFileSync(join(import.meta.dir, "..", file), "utf8");
    const members = text.slice(text.indexOf(`export interface ${name} {`));
    for (const [, comment, member = ""] of members.matchAll(/^ {2}(?:\/\*\*((?:[^*]|\*(?!\/))*)\*\/\s+)?(\w+)\(/gm)) {
      if (!names.has(member)) continue;
      const method = schema.methods[member];
      assert(method !== undefined, `the schema has the method ${member} of ${name}`);
      const doc = comment?.replace(/^[ \t]*\*? ?/gm, "").trim();
      if (doc !== undefined && doc !== "") method.doc = doc;
    }
  }
}
