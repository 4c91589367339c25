/**
 * `cell __macros`: bundles a source that calls Bun's macros. It is a separate process so that the parent can kill a
 * macro that hangs.
 */
export { serveMacroRun as main } from "../../lib/package/mod.ts";
