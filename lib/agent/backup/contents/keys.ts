import { existsSync, lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { dhtKeyFile, home, ownAuthorFile } from "../../../host/home/mod.ts";
import { loadIdentity } from "../../../net/identity/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FOLDER = "keys";
/** Processes of one machine know each other by it; each machine makes its own. */
const LOCAL_SECRET = "local.key";

/** Who the node is to others, its cluster's authority where it holds that, and a public node's certificates. */
export const KEYS: BackupStore = {
  names: [FOLDER],

  entries() {
    const folder = join(home(), FOLDER);
    if (!existsSync(folder)) return [];
    const names = readdirSync(folder).filter((name) => name !== LOCAL_SECRET && !name.startsWith("."));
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

/** One warning for each author that this node signs as. No token brings such a key back. */
export function signingKeysAtStake(): string[] {
  return [{ file: dhtKeyFile(), what: "its values in the DHT" }, {
    file: ownAuthorFile(),
    what: "releases in the registry",
  }]
    .filter(({ file }) => existsSync(file))
    .map(({ what }) => `without --keys it lacks the key with which this node signs ${what}`);
}
