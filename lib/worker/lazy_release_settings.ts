/**
 * Re-exports the parser of a manifest's `settings`, so that a worker can import it lazily. The parser's table of keys
 * costs memory, and most packages have no settings.
 */
export { dataSettings, programSettings, releaseSettings } from "../package/mod.ts";
