import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { verifyPins } from "../../lib/project/macros/mod.ts";
import { sourceEntry } from "../../lib/package/mod.ts";
import { isFile, schemaOf, type SchemaSource } from "../../lib/project/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { warn } from "../terminal/warn.ts";

/**
 * Like `schemaOf`, but throws if a file's saved macro expansions (pins) are outdated, since its types would lack the
 * properties that macros add.
 */
export async function readReference(reference: string): Promise<SchemaSource> {
  if (isFile(reference) && existsSync(reference)) {
    const isFolder = statSync(reference).isDirectory();
    warn(await verifyPins([isFolder ? sourceEntry(reference, undefined).file : resolve(reference)]));
  }
  return await schemaOf(reference, selfCommand("__schema"));
}
