/**
 * Re-exports `servedNames` for `import()`. A dynamic import of the home's `mod.ts` would keep all its exports in one
 * chunk, which every worker loads.
 */
export { servedNames } from "../../lib/host/home/mod.ts";
