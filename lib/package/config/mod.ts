/** Reads `cell.toml`, and the settings that a manifest has kept of it. `cell_keys.ts` is the table of its keys. */
export { CELL_KEYS } from "./cell_keys.ts";
export { SERVICE_NAME } from "./cell_value_types.ts";
export { parseHosts, SECRET_NAME } from "../../service/http_settings/mod.ts";
export { type DataSettings, dataSettings, defaultDataSettings, withDataTable } from "./data_settings.ts";
export { IMAGE_HEALTH_CHECK } from "./health_keys.ts";
export { type ImageDefaults, withImageDefaults } from "./image_defaults.ts";
export * from "./package_images.ts";
export { assertHasProgram, conditionsOfPackage, hasProgram } from "./machine_needs.ts";
export { missingPassword, missingPasswordAdvice, missingPasswordsIn } from "./missing_password.ts";
export { portWarnings } from "./port_warnings.ts";
export {
  commandWarnings,
  hasFixedPort,
  needsProgramFormat,
  ownsDataFolder,
  programSettings,
  publicPortsOf,
  withStaticRoot,
} from "./program_settings.ts";
export { withDefaultSandbox, withProtections } from "./protections.ts";
export { beforeReleaseOf, type Hook, hooksOf, openingTimeMs, releaseSettings, scriptOf } from "./release_settings.ts";
export * from "./service_config.ts";
export { settingTexts, type SettingValues } from "./setting_texts.ts";
export { networkMembers, withPeers } from "./shared_network.ts";
export { claimedHosts } from "./site_settings.ts";
export {
  type BuildStage,
  byStagedEvent,
  droppedHostPaths,
  droppedWritablePaths,
  fullAccessList,
  mergeOverrides,
  stagedEvents,
  stagedServiceName,
} from "./stage_config.ts";
export * from "./stricter_values.ts";
export { versionNeeds } from "./version_needs.ts";
export { isPlaceholder } from "./placeholder_value.ts";
