import { recordAppTypes } from "../../../lib/project/app/mod.ts";
import { pinsFit } from "../../../lib/project/macros/mod.ts";
import { checkFiles, type CheckOptions, type CheckReport } from "../../../lib/project/mod.ts";
import { serviceSource } from "../../../lib/project/package/mod.ts";
import type { Schema } from "../../../lib/schema/mod.ts";
import { liveSchema } from "../../../lib/service/mod.ts";
import { enterApp, type ScopedService } from "./app_scope.ts";

/** The entries of the services that are neither foreign programs nor sites, by the names that code imports. */
export function entriesOf(services: readonly ScopedService[]): Map<string, string> {
  return new Map(services.flatMap(({ name, folder, stage }) => {
    const source = serviceSource(folder, name, stage);
    return source.kind === "typescript" ? [[name, source.file] as const] : [];
  }));
}

/** Checks the TypeScript files among `entries`. Services in `schemas` are not asked for their types. */
export function checkEntries(
  entries: Iterable<string>,
  schemas: ReadonlyMap<string, Schema>,
  options: CheckOptions = {},
): Promise<CheckReport> {
  const files = [...entries].filter((file) => /\.[cm]?tsx?$/.test(file));
  return checkFiles(files, { ...options, dependenciesOf: () => Promise.resolve(schemas) });
}

/** `cell check` of an application: its services against each other's sources, and against the others as they run. */
export async function checkApp(path: string, options: CheckOptions): Promise<CheckReport> {
  const entries = entriesOf(enterApp(path).services);
  const outside = async (name: string, importer: string): Promise<Schema | undefined> =>
    options.offline
      ? undefined
      : (await options.dependenciesOf?.(importer))?.get(name) ?? await liveSchema(name, "start");
  const check = async (): Promise<CheckReport> =>
    await checkEntries(entries.values(), (await recordAppTypes(entries, outside)).schemas, options);
  // A check expands outdated macros, which may change the types that the siblings have to see.
  if (!options.offline && !pinsFit([...entries.values()])) await check();
  return await check();
}
