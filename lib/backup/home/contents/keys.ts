import { existsSync, lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../../base/mod.ts";
import { dhtKeyFile, home, notifyFile, ownAuthorFile } from "../../../host/home/mod.ts";
import { namesIfReadable } from "../../../host/sys/mod.ts";
import { loadIdentity } from "../../../net/identity/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FOLDER = "keys";
/**
 * The files that stay on their machine. Each creates its own secret for local processes, and two machines must not write
 * the cluster's backup.
 */
const OF_MACHINE: readonly string[] = [
  "local.key",
  "backup.json",
  "backup-deputy.json",
  "restore.json",
  "restored-data.json",
];

/**
 * The part of a backup with the node's identity, the cluster's authority key if the node has it, and a public node's
 * certificates.
 */
export const KEYS: BackupStore = {
  names: [FOLDER],

  entries() {
    const folder = join(home(), FOLDER);
    if (!existsSync(folder)) return [];
    const names = readdirSync(folder).filter((name) => !OF_MACHINE.includes(name) && !name.startsWith("."));
    const files = names.filter((name) => lstatSync(join(folder, name), { throwIfNoEntry: false })?.isFile());
    return [
      { path: FOLDER, source: folder },
      ...files.map((name) => ({ path: `${FOLDER}/${name}`, source: join(folder, name) })),
    ];
  },

  check(folder) {
    loadIdentity(join(folder, FOLDER));
  },
};

/**
 * Returns a warning for each signing key that a backup without `--keys` lacks. Joining again does not recover such a
 * key.
 */
export function signingKeysAtStake(): string[] {
  return [{ file: dhtKeyFile(), what: "its values in the DHT" }, {
    file: ownAuthorFile(),
    what: "releases in the registry",
  }]
    .filter(({ file }) => existsSync(file))
    .map(({ what }) => `without --keys it lacks the key with which this node signs ${what}`);
}

/**
 * Returns a warning that a backup without `--keys` lacks the URLs of `cell notify`, if any are set. A single machine
 * that is restored without them sends no alerts.
 */
export function notifyUrlsAtStake(): string[] {
  return existsSync(notifyFile()) ? ["without --keys it lacks the URLs of cell notify"] : [];
}

/**
 * Returns a warning that a backup without `--keys` lacks the user's own TLS certificates, if there are any. Cell can
 * order all other certificates again.
 */
export async function ownCertificatesAtStake(): Promise<string[]> {
  const folder = join(home(), FOLDER);
  if (!namesIfReadable(folder).some((name) => name.endsWith(".sealed"))) return [];
  const { sealedFiles } = await import("../../../gateway/certificates/mod.ts");
  // A damaged key or record must not fail the backup. The agent reports it.
  const records = orElse(() => sealedFiles(folder, () => {}).readAll(), []);
  const hosts = records.flatMap(({ key, json }) => json === "null" ? [] : /^own (\S+)/.exec(key)?.[1] ?? []).sort();
  return hosts.length === 0 ? [] : [`without --keys it lacks your own certificates for ${hosts.join(", ")}`];
}
