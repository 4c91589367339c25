import { counted } from "../../base/mod.ts";
import { recordAppTypes } from "../../project/app/mod.ts";
import { pinsFit } from "../../project/macros/mod.ts";
import type { CheckOptions, CheckReport } from "../../project/mod.ts";
import { serviceSource } from "../../package/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { findPinnedSchema, liveSchema } from "../../service/mod.ts";
import { type Reporter, TaskProgress } from "../model/mod.ts";
import { type AppScope, enterApp, type ScopedService } from "./app_scope.ts";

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
export async function checkEntries(
  entries: Iterable<string>,
  schemas: ReadonlyMap<string, Schema>,
  options: CheckOptions = {},
): Promise<CheckReport> {
  const files = [...entries].filter((file) => /\.[cm]?tsx?$/.test(file));
  // A deploy of one service checks no types, and does not load the checker.
  const { checkFiles } = await import("../../project/mod.ts");
  return await checkFiles(files, { ...options, dependenciesOf: () => Promise.resolve(schemas) });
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

/** Writes the types with which an application's services call each other, and returns their schemas. */
export async function readAppTypes(context: Reporter, scope: AppScope): Promise<ReadonlyMap<string, Schema>> {
  using progress = new TaskProgress(context);
  progress.update(`${scope.app}: reading the types of ${counted(scope.services.length, "service")}`);
  const { schemas, failures } = await recordAppTypes(entriesOf(scope.services), outsideSchemas(scope));
  if (failures[0] !== undefined) throw failures[0];
  return schemas;
}

/**
 * Returns a function that looks up the schema of a service outside the application. For a registry dependency it uses
 * the schema saved at installation; otherwise it asks the running service.
 */
function outsideSchemas({ services }: AppScope): (name: string, importer: string) => Promise<Schema | undefined> {
  const dependencies = services.flatMap(({ config }) => Object.keys(config.dependencies ?? {}));
  const asked = new Map<string, Schema | undefined>();
  return async (name, importer) => {
    if (dependencies.includes(name)) return findPinnedSchema(importer, name);
    if (!asked.has(name)) asked.set(name, await liveSchema(name, "start"));
    return asked.get(name);
  };
}
