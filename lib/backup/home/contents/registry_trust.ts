import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { home } from "../../../host/home/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FOLDER = "registry";

/**
 * The part of a backup with the package registry's trusted authors, and the release histories that guard against
 * rollback attacks. Each file is replaced atomically, so a copy is consistent.
 */
export const REGISTRY: BackupStore = {
  names: [FOLDER],

  entries() {
    const source = join(home(), FOLDER);
    if (!existsSync(source)) return [];
    // Names with a dot in front are locks and unfinished files.
    const paths = readdirSync(source, { recursive: true, encoding: "utf8" }).filter((path) =>
      basename(path)[0] !== "."
    );
    return [
      { path: FOLDER, source },
      ...paths.sort().map((path) => ({ path: `${FOLDER}/${path}`, source: join(source, path), mayGo: true })),
    ];
  },

  // The backup needs no check here, because an author's history is verified against its hashes whenever it is read.
  check() {},
};
