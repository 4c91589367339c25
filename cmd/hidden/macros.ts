import { serveMacroRun } from "../../lib/package/mod.ts";

/**
 * `cell __macros`: bundles a source that calls Bun's macros. It is a separate process so that the parent can kill a
 * macro that hangs.
 */
export async function main(): Promise<void> {
  await serveMacroRun();
}
