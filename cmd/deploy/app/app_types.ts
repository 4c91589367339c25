import { recordAppTypes } from "../../../lib/project/app/mod.ts";
import { pinsFit } from "../../../lib/project/macros/mod.ts";
import { checkFiles, type CheckOptions, type CheckReport } from "../../../lib/project/mod.ts";
import { serviceSource } from "../../../lib/project/package/mod.ts";
import type { Schema } from "../../../lib/schema/mod.ts";
import { liveSchema } from "../../../lib/service/mod.ts";
import { enterApp, type ScopedService } from "./app_scope.ts";

/**
 * Returns the entry file of each TypeScript service, by the name that code imports. Foreign programs and sites have
 * none.
 */
export function entriesOf(services: readonly ScopedService[]): Map<string, string> {
  return new Map(services.flatMap(({ name, folder, stage }) => {
    const source = serviceSource(folder, name, stage);
    return source.kind === "typescript" ? [[name, source.file] as const] : [];
  }));
}

/**
 * Type-checks the TypeScript files among `entries`. For the services in `schemas` it uses those schemas instead of
 * fetching them.
 */
export function checkEntries(
  entries: Iterable<string>,
  schemas: ReadonlyMap<string, Schema>,
  options: CheckOptions = {},
): Promise<CheckReport> {
  const files = [...entries].filter((file) => /\.[cm]?tsx?$/.test(file));
  return checkFiles(files, { ...options, dependenciesOf: () => Promise.resolve(schemas) });
}

/**
 * Implements `cell check` for an application. Calls between its services are checked against their sources, and other
 * calls against the running services.
 */
export async function checkApp(path: string, options: CheckOptions): Promise<CheckReport> {
  const entries = entriesOf(enterApp(path).services);
  const outside = async (name: string, importer: string): Promise<Schema | undefined> =>
    options.offline
      ? undefined
      : (await options.dependenciesOf?.(importer))?.get(name) ?? await liveSchema(name, "start");
  const check = async (): Promise<CheckReport> =>
    await checkEntries(entries.values(), (await recordAppTypes(entries, outside)).schemas, options);
  // If the macro expansions are outdated, check twice. The first check expands them again, which may change the types
  // that the application's other services import.
  if (!options.offline && !pinsFit([...entries.values()])) await check();
  return await check();
}
