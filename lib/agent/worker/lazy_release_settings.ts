/** The parser of a manifest's `settings`, for `import()`: the table of keys costs memory, and most packages have no settings. */
export { dataSettings, releaseSettings } from "../../project/package/mod.ts";
