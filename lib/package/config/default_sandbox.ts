import { CAPSID_DEFAULTS } from "../../host/sandbox/mod.ts";
import { programSettings } from "./program_settings.ts";
import type { ServiceConfig } from "./service_config.ts";

/**
 * Gives a configuration without `[cell.capsid]` the settings of an empty one. The package records them, because a
 * stored package without them sees the whole machine. An image has that sandbox anyway, and so has a package of the
 * registry, whose hash must not depend on the version that builds it.
 */
export function withDefaultSandbox(config: ServiceConfig): ServiceConfig {
  if (config.capsid !== undefined || programSettings(config).image !== undefined) return config;
  return { ...config, capsid: CAPSID_DEFAULTS };
}
