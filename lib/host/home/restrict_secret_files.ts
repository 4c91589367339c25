import { lstatSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { effectiveUserId, restrictToOwner } from "../sys/mod.ts";
import { home, keysDirectory } from "./home_paths.ts";

/**
 * The file whose permissions `restrictSecretFiles` leaves alone: it has no secrets, and the user decides who may read
 * it.
 */
const NODE_FILE = "node.toml";

/**
 * Removes other users' access to the keys and to the files directly in the home, for example after the home was copied.
 * Returns the paths that it changed. The home's other folders are private as a whole.
 */
export function restrictSecretFiles(): string[] {
  const paths = [home(), keysDirectory()].flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)));
  return paths.filter((path) => {
    const found = lstatSync(path, { throwIfNoEntry: false });
    // Skip symlinks, whose targets may be shared on purpose, and other users' files, which are refused when they are
    // opened.
    const isOurs = found?.isFile() === true && found.uid === effectiveUserId();
    return isOurs && basename(path).toLowerCase() !== NODE_FILE && restrictToOwner(path);
  });
}
