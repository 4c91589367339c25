import { MIB, parseDurationMs, parseSizeBytes } from "../../../base/mod.ts";
import type { NodeTableReader } from "./node_table_reader.ts";

/** The settings in `[registry]` of `node.toml`. */
export interface RegistrySettings {
  /** A history whose last line is older is refused as frozen. Authors sign a line weekly. @default Infinity */
  readonly maxAgeMs: number;
  /** Younger releases are passed over, which gives their authors time to notice a stolen key. @default 0 */
  readonly minAgeMs: number;
  /** Packages from the registry that nothing uses stay up to this size together. @default 2 GiB */
  readonly keepBytes: number;
}

/** The settings of a node without the table. */
export const REGISTRY_DEFAULTS: RegistrySettings = { maxAgeMs: Infinity, minAgeMs: 0, keepBytes: 2048 * MIB };

/** Reads `[registry]`; undefined without the table. Throws FAILED_PRECONDITION that names the key. */
export function readRegistry(table: NodeTableReader | undefined): RegistrySettings | undefined {
  if (table === undefined) return undefined;
  table.refuseOthers("key", ["max_age", "min_age", "keep"]);
  const { maxAgeMs, minAgeMs, keepBytes } = REGISTRY_DEFAULTS;
  return {
    maxAgeMs: table.value("max_age", 'a duration such as "30d", or false', amount(parseDurationMs, Infinity), maxAgeMs),
    minAgeMs: table.value("min_age", 'a duration such as "3d", or false', amount(parseDurationMs, 0), minAgeMs),
    keepBytes: table.value("keep", 'a size such as "2GiB", or false', amount(parseSizeBytes, 0), keepBytes),
  };
}

/** False, "off" and a zero turn a setting off. */
function amount(read: (text: string) => number | undefined, off: number): (value: unknown) => number | undefined {
  return (value) => {
    if (typeof value === "object") return undefined;
    const text = String(value).trim();
    return /^(?:false|off|0\s*[a-z]*)$/i.test(text) ? off : read(text);
  };
}
