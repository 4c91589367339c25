import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { sealedFolder } from "../../../host/home/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FOLDER = "sealed";

/** Secrets and the variables of services, saved in encrypted form. Decrypting them needs the node's keys. */
export const SEALED: BackupStore = {
  names: [FOLDER],

  entries() {
    const source = sealedFolder();
    if (!existsSync(source)) return [];
    const names = readdirSync(source).filter((name) => !name.startsWith("."));
    return [
      { path: FOLDER, source },
      ...names.map((name) => ({ path: `${FOLDER}/${name}`, source: join(source, name), mayGo: true })),
    ];
  },

  // Nothing to check: each file is verified against the hash in its name on use, and fetched again if it is damaged.
  check() {},
};
