import { serveMacroRun } from "../../lib/project/package/mod.ts";

/** `cell __macros`: bundles a source that calls Bun's macros, so that the parent can end them. */
export async function main(): Promise<void> {
  await serveMacroRun();
}
