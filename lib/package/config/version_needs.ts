/**
 * The versions of Cell that a package needs, from the table of keys. An older node would ignore a key in silence, so the
 * manifest gets a format that such a node refuses, the placement passes the node over, and the deploy names the key.
 *
 * Each version since 0.3.0 has one format for all of its keys. Cell 0.2.0 had one for each feature, which
 * `machine_needs.ts` lists as they were released. Every node of a cluster meets the needs up to 0.4.0. They stay because
 * the format is part of a package's hash, and because a registry's package may reach anybody's node.
 */
import { ANYONE, CELL_VERSIONS, conditionFor, isNodeFeature, nameList, tooOldFor } from "../../base/mod.ts";
import { type CellKey, rowsOf, valuesOrDefaults, versionFor, type WrittenSettings } from "../../host/toml/mod.ts";
import { type PackageManifest } from "../format/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { PEERS_KEY } from "./network_keys.ts";
import { runsPythonCommand } from "./program_settings.ts";

/** A version that a package needs. */
export interface VersionNeed {
  /** The placement condition that selects the nodes of this version or a later one. */
  readonly condition: string;
  /** The phrase after the name of an older node. */
  readonly refusal: string;
}

/** Returns the versions that a package needs, the oldest first. */
export function versionNeeds(manifest: PackageManifest, env?: { readonly [name: string]: string }): VersionNeed[] {
  return CELL_VERSIONS.filter(isNodeFeature).flatMap((version) => {
    const rows = keysOfVersion(manifest.settings, version);
    if (rows.length === 0 && !hasFieldsOf(version, manifest, env)) return [];
    const names = [...new Set(rows.map(({ path }) => path.split(".").at(-1)!))];
    const instead = names.length === 1 && rows[0]?.insteadOfUpgrade;
    const feature = names.length === 0 ? "this release" : nameList(names);
    const refusal = `${tooOldFor(feature)}. Upgrade it${instead ? `, or ${instead}` : ""}`;
    return [{ condition: conditionFor(version), refusal }];
  });
}

/** Returns the rows of the settings for which a node needs exactly this version. */
function keysOfVersion(settings: WrittenSettings = {}, version: string): CellKey[] {
  return [...rowsOf<CellKey>(CELL_KEYS), PEERS_KEY].filter((row) =>
    row.path in settings && versionFor(row, valuesOrDefaults({ value: row }, settings).value) === version
  );
}

/** Whether a package needs this version for something other than a key among the manifest's `settings`. */
function hasFieldsOf(version: string, manifest: PackageManifest, env?: { readonly [name: string]: string }): boolean {
  const { allow, app, generatedSecrets, hasTemplates, openImports = {}, parts, settings, tree } = manifest;
  if (version === "0.3.0") {
    const backsUpSecrets = generatedSecrets && settings?.[CELL_KEYS.data.backup.path];
    return Boolean(parts || hasTemplates || backsUpSecrets || app?.prefixed.length || tree?.declared);
  }
  if (version === "0.5.0") return Boolean(manifest.hasPortTemplate || manifest.keyed || manifest.isConfined);
  if (version !== "0.4.0") return false;
  const isOpen = allow?.includes(ANYONE) === true || Object.keys(openImports).length > 0;
  const isOnLan = manifest.service === "dht" && env?.["DHT_LAN"] === "true";
  return isOpen || isOnLan || manifest.largeBytes !== undefined || runsPythonCommand(manifest);
}
