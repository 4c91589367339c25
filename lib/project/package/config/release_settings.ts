import { type Values, valuesOrDefaults } from "../../../host/toml/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";

/** The keys of `CELL_KEYS.settings` that a `cell.toml` has, by their paths, with the values as the file has them. */
export type WrittenSettings = { readonly [path: string]: unknown };

/** The settings that belong to a release. */
export type ReleaseSettings = Values<typeof CELL_KEYS.settings>;

/** The settings of a manifest or a configuration. Keys and values of a later version count as not written. */
export function releaseSettings({ settings }: { readonly settings?: WrittenSettings }): ReleaseSettings {
  return valuesOrDefaults(CELL_KEYS.settings, settings);
}
