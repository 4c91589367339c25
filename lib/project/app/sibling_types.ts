import { cacheDirectory } from "../../host/home/mod.ts";
import { declaringModules, type Schema } from "../../schema/mod.ts";
import { loadService, SchemaErrors } from "../../schema/typescript/mod.ts";
import { explainUnknownServices, findPinnedSchema, scanImports } from "../../service/mod.ts";
import { recordServices } from "../editor_setup/mod.ts";
import { stepsOf } from "./plan.ts";

/** The types of an application's services, and of the other services that they import. */
export interface AppTypes {
  readonly schemas: ReadonlyMap<string, Schema>;
  /** The problems of the sources that cannot be read, those of callees first. */
  readonly failures: readonly SchemaErrors[];
}

/**
 * Reads the schemas of `entries`, which maps service names to entry files, and records each in `.cell/types` of its
 * importers. Checks and builds then use the sibling services' sources, and not their running versions. `outside` finds
 * the schema of any other service.
 */
export async function recordAppTypes(
  entries: ReadonlyMap<string, string>,
  outside: (service: string, importer: string) => Promise<Schema | undefined>,
): Promise<AppTypes> {
  const imports = new Map([...entries].map(([name, file]) => [name, [...scanImports(file).services]]));
  const schemas = new Map<string, Schema>();
  for (const [name, file] of entries) {
    for (const other of imports.get(name)!.filter((other) => !entries.has(other))) {
      const schema = await outside(other, file);
      if (schema === undefined) continue;
      schemas.set(other, schema);
      recordServices(file, [[other, schema]]);
    }
  }
  const failures = new Map<string, SchemaErrors>();
  const order = stepsOf(imports, entries.keys()).flat();
  const due = new Set(order);
  // In an import cycle, a service is read before one of its callees, and again afterwards.
  for (let round = 0; round <= order.length && due.size > 0; round++) {
    for (const name of order) {
      if (!due.delete(name)) continue;
      const schema = await readSchema(name, entries.get(name)!);
      if (schema instanceof SchemaErrors) failures.set(name, explainUnknownServices(schema));
      else failures.delete(name);
      if (schema instanceof SchemaErrors || Bun.deepEquals(schema, schemas.get(name))) continue;
      schemas.set(name, schema);
      for (const caller of order.filter((caller) => imports.get(caller)!.includes(name))) {
        recordServices(entries.get(caller)!, [[name, schema]]);
        due.add(caller);
      }
    }
  }
  return { schemas, failures: [...failures.values()] };
}

/** Reads a schema in the same way as a build, so that the build finds the result in the cache. */
async function readSchema(name: string, file: string): Promise<Schema | SchemaErrors> {
  const remoteDeclarations = declaringModules((service) =>
    service === name ? undefined : findPinnedSchema(file, service)
  );
  try {
    return (await loadService(file, { name, cacheDirectory: cacheDirectory(), remoteDeclarations })).schema;
  } catch (error) {
    if (error instanceof SchemaErrors) return error;
    throw error;
  }
}
