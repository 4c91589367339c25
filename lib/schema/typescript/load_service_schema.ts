import { resolve } from "node:path";
import { findReading, storeReading } from "./schema_cache.ts";
import type { Reading, ReadOptions, Reusable } from "./read_service_schema.ts";
import type { ReadResult } from "./read_program.ts";

/** Options for reading a service through the schema cache. */
export interface LoadOptions extends Omit<ReadOptions, "texts"> {
  /** The directory of the schema cache. It is created if missing. */
  cacheDirectory: string;
}

/**
 * Reads the exported signatures of a TypeScript file. Throws SchemaErrors with every problem, NOT_FOUND if there is no
 * such file. Loads the compiler, which takes about 60 MB and 70 ms.
 */
export async function readService(file: string, options: ReadOptions): Promise<ReadResult> {
  return (await readWithEvidence(file, options)).result;
}

/** Like `readService`, but also returns every file that was accessed. */
export async function readWithEvidence(file: string, options: ReadOptions, reuse?: Reusable): Promise<Reading> {
  const { read } = await import("./read_service_schema.ts");
  return await read(file, options, reuse);
}

/** Like `readService`, but returns the cached result if none of its inputs has changed. */
export async function loadService(file: string, options: LoadOptions): Promise<ReadResult> {
  const path = resolve(file);
  const known = findReading(path, options);
  if (known !== undefined) return known;
  const { read } = await import("./read_service_schema.ts");
  const reading = await read(path, options);
  storeReading(path, options.cacheDirectory, reading);
  return reading.result;
}

/** Returns the cached result, or undefined if there is none or one of its inputs has changed. */
export function loadCachedService(file: string, options: LoadOptions): ReadResult | undefined {
  return findReading(resolve(file), options);
}
