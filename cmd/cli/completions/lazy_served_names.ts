/**
 * Re-exports `servedNames` so that tab completion can load it with `import()`. A dynamic import of the `mod.ts` that
 * exports it would make the bundler keep all of that module's exports in a chunk that every worker loads.
 */
export { servedNames } from "../../../lib/host/home/mod.ts";
