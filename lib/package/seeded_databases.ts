/**
 * A program's packed database only fills its data folder, and a deploy never replaces the copy there: the program may have
 * written to it. So a deploy whose database would not arrive has to stop.
 */
import { lstatSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../base/mod.ts";
import { DATABASE_NAME, isBehindLink, type PackageManifest } from "./format/mod.ts";
import { atOnce, hashing, sourceFile } from "./store/mod.ts";

/** A packed database that is copied into the data folder. */
export interface SeededDatabase {
  /** Its path in the service's folder. */
  readonly name: string;
  /** Its path in the package. */
  readonly seed: string;
  /** Whether `[cell] writable` names it, so that the user expects the node's copy to stay. */
  readonly isDeclared: boolean;
}

/** Lists the databases with which a package fills the data folder. */
export function seededDatabases({ tree }: PackageManifest): SeededDatabase[] {
  const declared = Object.fromEntries((tree?.declared ?? []).map((name) => [name, true]));
  return Object.entries(tree?.writable ?? {}).flatMap(([name, seed]) => {
    const isDeclared = isBehindLink(name, declared);
    // Outside of the declared paths, only a database has a seed, whatever its name is.
    return seed && (!isDeclared || DATABASE_NAME.test(name)) ? [{ name, seed, isDeclared }] : [];
  });
}

/**
 * Throws FAILED_PRECONDITION if `after` brings a database that `before` has not brought, and other data has its name.
 * Without the only node's `dataFolder`, each writable path of `before` counts as such data.
 */
export function assertDatabasesArrive(
  before: PackageManifest | undefined,
  after: PackageManifest,
  dataFolder?: string,
): void {
  for (const { name, seed, isDeclared } of seededDatabases(after)) {
    const hash = after.files[seed];
    if (isDeclared || before?.files[seed] === hash) continue;
    const isTaken = dataFolder === undefined
      ? Object.hasOwn(before?.tree?.writable ?? {}, name)
      : isOtherFile(join(dataFolder, name), hash!);
    if (isTaken) throw keptDatabaseError(after.service, name);
  }
}

/** The refusal of a deploy whose database `name` would not arrive. */
export function keptDatabaseError(service: string, name: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `deploying ${service}: the node has another ${name} as data, which a deploy never replaces. ` +
      `To keep the node's file, name it in .gitignore, or write [cell] writable = [${JSON.stringify(name)}]. ` +
      "To use the new file, give it a new name",
  );
}

function isOtherFile(path: string, hash: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isFile() === true && atOnce(hashing(sourceFile(path))) !== hash;
}
