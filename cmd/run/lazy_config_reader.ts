/**
 * Re-exports the reader of `cell.toml` so that it can be loaded with `import()`. A dynamic import of its `mod.ts` would
 * keep all of that module's exports in one chunk, and every worker would load the packaging code among them.
 */
export { configIn, configOf, needsProgramFormat, releaseSettings } from "../../lib/package/mod.ts";
