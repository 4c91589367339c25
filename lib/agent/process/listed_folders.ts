/**
 * Finds the folders of the working directory that two releases cannot share.
 *
 * A folder there has the names of all running releases, and another release's name is a link that leads nowhere. Code
 * that opens files by name never notices, but code that lists the folder does. No mount can give each process its own
 * listing of a folder that all of them write to, so such releases take turns.
 */
import { readFileSync, statSync } from "node:fs";
import { dirname, join, normalize, parse } from "node:path";
import { KIB, MIB } from "../../base/mod.ts";
import {
  beforeReleaseOf,
  CODE_NAME,
  foldersOf,
  packageManifest,
  packagePath,
  programSettings,
} from "../../package/mod.ts";
import { type Listing, listingsIn, passedFoldersIn } from "./listings_in_source.ts";

/** The bounds of the sources that are searched, since the agent answers nobody meanwhile. */
const SOURCES_MAX = 500;
const SOURCE_BYTES_MAX = 256 * KIB;
const SEARCHED_BYTES_MAX = 4 * MIB;
const NOT_OWN_CODE = /(?:^|\/)(?:node_modules|vendor|site-packages|tests?)\/|\.(?:test|spec|config|min)\./;
/** Matches the files of migration tools, which list their folder once, before the service answers. */
const MIGRATION = /(?:^|\/)(?:migrat\w*|alembic|seed\w*)\//i;
const MISSING = /ENOENT|no such file|not ?found|not exist|no module named|cannot (?:find|load|open)|failed opening/i;

/** Returns a name that only one of two packages has, in a folder that the instances of the other list. */
export function listedDifference(running: string, next: string): string | undefined {
  return listedAddition(running, next) ?? firstListed(next, "instance", namesOnlyIn(running, next)) ??
    firstPassed(running, next) ?? firstPassed(next, running);
}

/** The warning for releases that should take turns, but overlap because the user has asked for it. */
export function overlapWarnings(running: string, next: string): string[] {
  const name = listedDifference(running, next);
  return name === undefined ? [] : [
    `only one release has ${name}, and the code lists its folder. While both run, the other release finds a link ` +
    'there that leads nowhere. A deploy without a canary, --parallel and swap = "beside" avoids that',
  ];
}

/** Whether the `before_release` of `next` would list names of `running`, or add names that `running` lists. */
export function needsOwnFolder(running: string, next: string): boolean {
  const removed = namesOnlyIn(running, next);
  const words = beforeReleaseOf(packageManifest(next))?.command ?? [];
  const named = words.map((word) => join(word.replace(/^-[\w-]+=/, ""), "/"));
  return removed.some((name) =>
    MIGRATION.test(name) || name.endsWith(".sql") || named.some((folder) => name.startsWith(folder))
  ) || (firstListed(next, "before_release", removed) ?? listedAddition(running, next)) !== undefined;
}

/**
 * Returns a file of `running` that the `lines` of an instance of `next` report as missing. It counts only if no source
 * of `next` names it, because the instance must then have found it in a listing.
 */
export function missedListedFile(running: string, next: string, lines: readonly string[]): string | undefined {
  const complaints = lines.filter((line) => MISSING.test(line)).join("\n");
  if (complaints === "") return undefined;
  const missed = namesOnlyIn(running, next).find((name) =>
    complaints.includes(name) || complaints.includes(`'${name.replace(/\.py$/, "").replaceAll("/", ".")}'`)
  );
  if (missed === undefined) return undefined;
  return sourcesOf(next, "instance").some(({ text }) => text.includes(parse(missed).name)) ? undefined : missed;
}

function listedAddition(running: string, next: string): string | undefined {
  return firstListed(running, "instance", namesOnlyIn(next, running).filter((name) => !MIGRATION.test(name)));
}

/** The names that the package `one` links into the working directory, and `other` lacks. */
function namesOnlyIn(one: string, other: string): string[] {
  const { shown = {}, writable = {} } = packageManifest(other).tree ?? {};
  return Object.keys(packageManifest(one).tree?.shown ?? {}).filter((name) =>
    !Object.hasOwn(shown, name) && !Object.hasOwn(writable, name) && !name.startsWith("node_modules/")
  );
}

function firstListed(sha256: string, user: "instance" | "before_release", names: string[]): string | undefined {
  if (names.length === 0) return undefined;
  const folders = foldersOf(names);
  for (const { name: source, text } of sourcesOf(sha256, user)) {
    for (const listing of listingsIn(source, text).filter(({ folder }) => folders.has(folder))) {
      const listed = names.find((name) => isListed(name, listing));
      if (listed !== undefined) return listed;
    }
  }
  return undefined;
}

/**
 * Returns a file that only `other` has, in a folder that `lacking` passes to a library. It counts only if no source of
 * `other` names it, because the library must then find it by itself.
 */
function firstPassed(lacking: string, other: string): string | undefined {
  const names = namesOnlyIn(other, lacking).filter((name) => !MIGRATION.test(name) && !CODE_NAME.test(name));
  if (names.length === 0) return undefined;
  const folders = foldersOf(names);
  const passed = sourcesOf(lacking, "instance").flatMap(({ text }) => passedFoldersIn(text))
    .filter(({ folder }) => folders.has(folder)).take(SOURCES_MAX).toArray();
  if (passed.length === 0) return undefined;
  const sources = sourcesOf(other, "instance").toArray();
  return names.values().filter((name) => passed.some((listing) => isListed(name, listing))).take(SOURCES_MAX)
    .find((name) => !sources.some(({ text }) => text.includes(parse(name).name)));
}

function isListed(name: string, { folder, suffix }: Listing): boolean {
  return (folder === "." ? dirname(name) === "." : name.startsWith(`${folder}/`)) && name.endsWith(suffix);
}

/** The command and the sources that `user` may run, beginning with those nearest to the service's folder. */
function* sourcesOf(sha256: string, user: "instance" | "before_release"): Generator<{ name: string; text: string }> {
  const manifest = packageManifest(sha256);
  const { entry, folder } = manifest.tree ?? {};
  const ofInstance = programSettings(manifest).command ?? [];
  const ofTask = beforeReleaseOf(manifest)?.command ?? [];
  const [command, otherCommand] = user === "instance" ? [ofInstance, ofTask] : [ofTask, ofInstance];
  yield { name: "command.sh", text: command.join(" ") };
  const started = command.map(normalize);
  const startedByOther = otherCommand.map(normalize);
  const nameOf = (packed: string): string =>
    packed.startsWith(`${folder}/`) ? packed.slice(folder!.length + 1) : packed;
  const files = Object.keys(manifest.files).filter((packed) =>
    packed === entry || started.includes(nameOf(packed)) ||
    (CODE_NAME.test(packed) && !NOT_OWN_CODE.test(nameOf(packed)) && !startedByOther.includes(nameOf(packed)))
  );
  let roomBytes = SEARCHED_BYTES_MAX;
  for (const packed of files.sort((a, b) => a.length - b.length).slice(0, SOURCES_MAX)) {
    const path = join(packagePath(sha256), packed);
    const { size } = statSync(path);
    if (size > Math.min(SOURCE_BYTES_MAX, roomBytes)) continue;
    roomBytes -= size;
    yield { name: nameOf(packed), text: readFileSync(path, "utf8") };
  }
}
