import { lstatSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { effectiveUserId, restrictToOwner } from "../sys/mod.ts";
import { home, keysDirectory } from "./home_paths.ts";

/** It has no secrets, and people decide who reads it. */
const NODE_FILE = "node.toml";

/**
 * Closes every file with secrets that others may read, as after a copy of the home was put in its place: keys, and what lies
 * directly in the home. Returns the paths of those that were open. Other folders of the home are closed as a whole.
 */
export function restrictSecretFiles(): string[] {
  const paths = [home(), keysDirectory()].flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)));
  return paths.filter((path) => {
    const found = lstatSync(path, { throwIfNoEntry: false });
    // What a link leads to may be meant for others, and another user's file is refused by whoever opens it.
    const isOurs = found?.isFile() === true && found.uid === effectiveUserId();
    return isOurs && basename(path).toLowerCase() !== NODE_FILE && restrictToOwner(path);
  });
}
