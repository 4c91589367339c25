import { join } from "node:path";
import { home, readNodeFile, REGISTRY_DEFAULTS, type RegistrySettings } from "../../host/home/mod.ts";

/** `[registry]` as `node.toml` has it now: a change needs no restart. Throws as `readNodeFile`. */
export function registrySettings(): RegistrySettings {
  return readNodeFile(join(home(), "node.toml"))?.registry ?? REGISTRY_DEFAULTS;
}
