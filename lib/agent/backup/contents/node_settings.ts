import { existsSync } from "node:fs";
import { join } from "node:path";
import { home, readNodeFile } from "../../../host/home/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FILE = "node.toml";

/** The node's name and settings. */
export const NODE: BackupStore = {
  names: [FILE],

  entries() {
    const source = join(home(), FILE);
    return existsSync(source) ? [{ path: FILE, source }] : [];
  },

  check(folder) {
    readNodeFile(join(folder, FILE));
  },
};
