import { type Values, valuesOrDefaults } from "../../../host/toml/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";

/** The settings that a `cell.toml` contains, by dotted key path, with their values as written. */
export type WrittenSettings = { readonly [path: string]: unknown };

/** The settings that belong to a release. */
export type ReleaseSettings = Values<typeof CELL_KEYS.settings>;

/**
 * Parses the release settings of a manifest or configuration. Keys and values that only a later version knows are
 * ignored.
 */
export function releaseSettings({ settings }: { readonly settings?: WrittenSettings }): ReleaseSettings {
  return valuesOrDefaults(CELL_KEYS.settings, settings);
}
