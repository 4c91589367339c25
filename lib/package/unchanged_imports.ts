import { definitionsReached, type Schema, typesOfMethod } from "../schema/mod.ts";
import type { PackageManifest } from "./format/mod.ts";

/** The schemas that a package has of the services that it imports. */
type ImportedSchemas = PackageManifest["imports"];

/** A deployed package, with the schemas of its imports. */
export interface DeployedImports {
  readonly sha256: string;
  readonly imports: ImportedSchemas;
}

/** Whether two sets of imported schemas differ only in methods and types that the code does not import. */
export function differOnlyInUnused(
  before: ImportedSchemas,
  { imports: now, remoteImports }: Pick<PackageManifest, "imports" | "remoteImports">,
): boolean {
  const usedParts = (schemas: ImportedSchemas): unknown[] =>
    Object.keys(schemas).sort().map((service) => [service, usedPart(schemas[service]!, remoteImports[service])]);
  return !Bun.deepEquals(before, now) && Bun.deepEquals(usedParts(before), usedParts(now));
}

/** Returns the imported methods with the types that they reach, or the whole schema if any method may be called. */
function usedPart(schema: Schema, names: readonly string[] | undefined): unknown {
  if (names === undefined || names.includes("*") || names.includes("default")) return schema;
  const methods = Object.entries(schema.methods).filter(([name]) => names.includes(name));
  const roots = methods.flatMap(([, method]) => typesOfMethod(method));
  return { methods, types: definitionsReached(roots, (name) => schema.types[name]!) };
}
