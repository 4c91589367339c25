import { cacheSchema } from "../../lib/service/mod.ts";

/**
 * `cell __schema FILE NAME`: reads a file's schema into the cache. It is a separate process so that the compiler's
 * memory is freed.
 */
export async function main([file = "", name = ""]: string[]): Promise<void> {
  await cacheSchema(file, name);
}
