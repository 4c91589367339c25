import type { Schema } from "../schema/mod.ts";
import type { RemoteImports } from "../schema/typescript/mod.ts";
import { findPinnedSchema, isOpenName, keyedName, liveSchema, parseOpenName } from "../service/mod.ts";
import type { PackageManifest } from "./format/mod.ts";

/** The manifest's fields about imported services, and a warning for each service that did not answer. */
export interface RecordedImports extends Pick<PackageManifest, "remoteImports" | "imports" | "openImports"> {
  readonly warnings: readonly string[];
}

/** The service that is being packed. */
export interface Importer {
  readonly file: string;
  readonly name: string;
  /** The imports of services in the author's own files. */
  readonly remoteImports: RemoteImports;
  /** The services that the packed code imports, npm packages included. */
  readonly services: readonly string[];
  /** See `BuildOptions.isPublished`. Such a package must not depend on the state of this machine. */
  readonly isPublished?: boolean | undefined;
}

/**
 * Records the schemas that a package needs in order to start while the services that it imports are down. They come
 * from the project's recorded types. If the code imports a whole service that has no recorded schema, this asks that
 * service for its method names.
 *
 * That service's types are omitted on purpose. An instance that started while it was down would keep them after it has
 * changed, and calls would then succeed or fail depending on the order in which the machines started.
 */
export async function recordImports(
  { file, name, remoteImports, services, isPublished }: Importer,
): Promise<RecordedImports> {
  const openNames = [...new Set([...services, ...Object.keys(remoteImports)])].filter(isOpenName);
  const open = openNames.map((imported) => [imported, keyedName(parseOpenName(imported)!)]);
  const imports: { [service: string]: Schema } = {};
  for (const service of [...services, ...Object.keys(remoteImports)]) {
    // A stranger decides when an open service changes, so its callers keep the types that they were deployed with.
    const schema = findPinnedSchema(file, service) ??
      (isOpenName(service) && !isPublished ? await liveSchema(service, "leave") : undefined);
    if (schema !== undefined) imports[service] = schema;
  }
  const used = new Map(Object.entries(remoteImports));
  const whole = services.filter((service) =>
    service !== name && !Object.hasOwn(imports, service) && (used.get(service)?.includes("*") ?? true)
  );
  const schemas = await Promise.all(whole.map((service) => liveSchema(service, "start")));
  const warnings: string[] = [];
  for (const [index, service] of whole.entries()) {
    const schema = schemas[index];
    if (schema === undefined) warnings.push(unanswered(service));
    else used.set(service, [...new Set(["*", ...used.get(service) ?? [], ...Object.keys(schema.methods)])].sort());
  }
  return {
    imports,
    remoteImports: Object.fromEntries(used),
    warnings,
    ...open.length > 0 && { openImports: Object.fromEntries(open) },
  };
}

function unanswered(service: string): string {
  return `"cell:${service}" does not answer, so the package does not list its methods. ` +
    `Check the name, or deploy again while ${service} runs`;
}
