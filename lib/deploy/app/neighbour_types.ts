import { dirname, resolve } from "node:path";
import {
  appFolderAround,
  findPlainServices,
  findServiceFolders,
  reachableFrom,
  recordAppTypes,
  typedEntries,
} from "../../project/app/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { findPinnedSchema, liveSchema, scanImports } from "../../service/mod.ts";

/**
 * Reads the schema of a service that is not deployed from its source: one of the importer's application, or of the
 * folder of services around it. Undefined if there is no such source. Throws SchemaErrors if it cannot be read.
 */
export async function neighbourSchema(service: string, importer: string): Promise<Schema | undefined> {
  const app = appFolderAround(importer);
  const folders = app === undefined ? findPlainServices(dirname(dirname(resolve(importer)))) : findServiceFolders(app);
  const entries = typedEntries(folders);
  if (!entries.has(service)) return undefined;
  const calls = new Map([...entries].map(([name, file]) => [name, [...scanImports(file).services]]));
  const needed = reachableFrom(service, calls);
  const { schemas, failures } = await recordAppTypes(
    new Map([...entries].filter(([name]) => needed.has(name))),
    async (other, file) => await liveSchema(other, "start") ?? findPinnedSchema(file, other),
  );
  if (!schemas.has(service)) throw failures[0];
  return schemas.get(service);
}
