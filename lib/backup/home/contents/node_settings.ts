import { existsSync } from "node:fs";
import { join } from "node:path";
import { nodeFile, readNodeFile } from "../../../host/home/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FILE = "node.toml";

/** The part of a backup with `node.toml`: the node's name and settings. */
export const NODE: BackupStore = {
  names: [FILE],

  entries() {
    const source = nodeFile();
    return existsSync(source) ? [{ path: FILE, source }] : [];
  },

  check(folder) {
    readNodeFile(join(folder, FILE));
  },
};
