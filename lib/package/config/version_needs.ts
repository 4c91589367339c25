/**
 * The versions of Cell that a package needs, from the table of keys. An older node would ignore a key in silence, so the
 * manifest gets a format that such a node refuses, the placement passes the node over, and the deploy names the key.
 *
 * Each version since 0.3.0 has one format for all of its keys. Cell 0.2.0 had one for each feature, which
 * `machine_needs.ts` lists as they were released.
 */
import { ANYONE, CELL_VERSIONS, conditionFor, isNodeFeature, nameList, tooOldFor } from "../../base/mod.ts";
import { type CellKey, rowsOf, valuesOrDefaults, versionFor, type WrittenSettings } from "../../host/toml/mod.ts";
import { LARGE_PACKAGE, type PackageManifest } from "../format/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { PEERS_KEY } from "./network_keys.ts";
import { runsPythonCommand } from "./python_command.ts";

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
    const names = [
      ...new Set(rows.map(featureOf)),
      ...version === "0.3.0" ? fieldsOf(manifest) : [],
      ...version === "0.4.0" ? openFeaturesOf(manifest) : [],
      ...version === "0.4.0" && manifest.largeBytes !== undefined ? [LARGE_PACKAGE] : [],
      ...version === "0.4.0" && runsPythonCommand(manifest) ? ["the commands of Python packages"] : [],
      // An older role would ignore the option, and talk to any address.
      ...version === "0.4.0" && manifest.service === "dht" && env?.["DHT_LAN"] === "true" ? ["--lan"] : [],
    ];
    if (names.length === 0) return [];
    const instead = names.length === 1 && rows[0]?.insteadOfUpgrade;
    const feature = rows.includes(CELL_KEYS.image.reference) ? "images" : nameList(names);
    const refusal = `${tooOldFor(feature)}. Upgrade it${instead ? `, or ${instead}` : ""}`;
    return [{ condition: conditionFor(version), refusal }];
  });
}

/** The name of a key, or a longer one where an older version has another key of that name. */
function featureOf({ path }: CellKey): string {
  if (path === PEERS_KEY.path) return "a shared network";
  return path.startsWith("cell.health.") ? "[cell.health]" : path.split(".").at(-1)!;
}

/** Returns the rows of the settings for which a node needs exactly this version. */
function keysOfVersion(settings: WrittenSettings = {}, version: string): CellKey[] {
  return [...rowsOf<CellKey>(CELL_KEYS), PEERS_KEY].filter((row) =>
    row.path in settings && versionFor(row, valuesOrDefaults({ value: row }, settings).value) === version
  );
}

/** Names the keys that Cell 0.3.0 recorded in fields of their own. All later keys are among the manifest's `settings`. */
function fieldsOf({ app, generatedSecrets, hasTemplates, parts, settings, tree }: PackageManifest): string[] {
  const isUsed = {
    "a build for each platform": parts !== undefined,
    "templates in [cell.env]": hasTemplates,
    "a backup with generated_secrets": generatedSecrets && settings?.[CELL_KEYS.data.backup.path],
    prefix: app?.prefixed.length,
    writable: tree?.declared,
  };
  return Object.entries(isUsed).filter(([, value]) => value).map(([name]) => name);
}

/** Names the parts of the open network that a package uses. */
function openFeaturesOf({ allow, openImports = {} }: PackageManifest): string[] {
  return [
    ...allow?.includes(ANYONE) ? [`"${ANYONE}" in allow`] : [],
    ...Object.keys(openImports).map((name) => `cell:${name}`),
  ];
}
