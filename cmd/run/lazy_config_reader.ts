/**
 * The reader of `cell.toml`, for `import()`. An `import()` of the module's `mod.ts` would keep all its exports in one chunk, and
 * every worker would load the bundler's part of them.
 */
export { configIn, configOf, needsProgramFormat, releaseSettings } from "../../lib/project/package/mod.ts";
