import { nodeFile, readNodeFile, REGISTRY_DEFAULTS, type RegistrySettings } from "../../host/home/mod.ts";

/**
 * Reads the current `[registry]` settings from `node.toml`, so that a change needs no restart. Throws like
 * `readNodeFile`.
 */
export function registrySettings(): RegistrySettings {
  return readNodeFile(nodeFile())?.registry ?? REGISTRY_DEFAULTS;
}
