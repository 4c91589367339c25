import { nodeFile, readNodeFile, REGISTRY_DEFAULTS, type RegistrySettings } from "../../host/home/mod.ts";

/** `[registry]` as `node.toml` has it now: a change needs no restart. Throws as `readNodeFile`. */
export function registrySettings(): RegistrySettings {
  return readNodeFile(nodeFile())?.registry ?? REGISTRY_DEFAULTS;
}
