import { type Values, valuesOrDefaults, type WrittenSettings } from "../../host/toml/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { dataSettings } from "./data_settings.ts";
import { imageSettings } from "./image_settings.ts";

/** The defaults with `open_files`. After a failover, such a program first recovers as from a crash. */
const WITH_OPEN_FILES: WrittenSettings = { "cell.start_timeout": "10m" };
/** The defaults of an image with volumes. A kill during its first setup or an upgrade leaves them half written. */
const WITH_VOLUMES: WrittenSettings = { "cell.start_timeout": "5m" };

/** The settings that belong to a release. */
export type ReleaseSettings = Values<typeof CELL_KEYS.settings>;

/**
 * Parses the release settings of a manifest or configuration. Keys and values that only a later version knows are
 * ignored.
 */
export function releaseSettings(source: { readonly settings?: WrittenSettings }): ReleaseSettings {
  return valuesOrDefaults(CELL_KEYS.settings, {
    ...hasVolumes(source) && WITH_VOLUMES,
    ...dataSettings(source)?.openFiles && WITH_OPEN_FILES,
    ...source.settings,
  });
}

function hasVolumes({ settings }: { readonly settings?: WrittenSettings }): boolean {
  return (imageSettings(settings)?.volumes.length ?? 0) > 0;
}
