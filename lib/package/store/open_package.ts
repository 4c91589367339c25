import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  type Stats,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { CellError, MINUTE, orElse, orThrow, setBounded, tolerating } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import {
  CODE_FILE,
  DATABASE_NAME,
  isBehindLink,
  isInWalMode,
  MANIFEST_BYTES_MAX,
  MANIFEST_FILE,
  modesOf,
  PACKAGE_BYTES_MAX,
  type PackageManifest,
  parseManifest,
  PROJECT_FOLDER,
  SCHEMA_FILE,
  sha256Of,
  SMALL_PACKAGE,
} from "../format/mod.ts";
import { atOnce, type DiskSteps, inTurns } from "./disk_steps.ts";
import { hashing } from "./file_content.ts";
import { isUntouchedSince, RecentChecks } from "./recent_checks.ts";
import { linksToData } from "./writable_paths.ts";

/** A package whose contents have been verified against its hash. */
export interface Package {
  readonly sha256: string;
  /** The package's folder. */
  readonly path: string;
  /** The path of the code to run. Valid only if `serviceFiles` reports an entry. */
  readonly entry: string;
  readonly manifest: PackageManifest;
  readonly schema: Schema;
}

/** From this number of files on, merely looking at each or parsing their list takes noticeable time. */
export const MANY_FILES = 1000;
/** The time in which a large package is expected to roll out. */
const ROLL_OUT_MS = 5 * MINUTE;
const READABLE_MODE = 0o400;
const EXECUTABLE_MODE = 0o500;
const ADVICE = "Deploy the service again: cell deploy FILE";

/** The parsed manifests. A deploy needs one dozens of times, and parsing a large one takes 100 ms. */
const parsed = new Map<string, { readonly sha256: string; readonly manifest: WeakRef<PackageManifest> }>();
const PARSED_MAX = 32;
/** The packages whose manifest was hashed. */
const hashedManifests = new RecentChecks();
/** The number of files of each manifest, since counting them builds the list of their names. */
const fileCounts = new WeakMap<PackageManifest["files"], number>();
/** The packages of which all files were hashed. */
const verified = new RecentChecks();
/** The `packages/` folders in which this process has found damage. Any package there may share the damaged file. */
const withDamage = new Set<string>();

/**
 * Opens a package and verifies all its files. Throws NOT_FOUND if it is missing, and DATA_LOSS with the name of a
 * damaged file. With `isVerified`, it verifies only the manifest and the schema, because verifying all files takes
 * seconds on a board.
 */
export async function openPackage(sha256: string, { isVerified = false } = {}): Promise<Package> {
  const path = packagePath(sha256);
  const manifest = isVerified ? verifiedManifest(path, sha256) : await inTurns(verification(path, sha256));
  const { tree } = manifest;
  await inTurns(completion(path, manifest));
  return { sha256, path, entry: join(path, tree?.entry ?? CODE_FILE), manifest, schema: readSchema(path, manifest) };
}

/**
 * Returns the absolute path in a package that corresponds to the folder of the service's `cell.toml`, and whether the
 * package has a TypeScript entry. Foreign programs and sites have none.
 */
export function serviceFiles(
  { path, manifest: { tree } }: Pick<Package, "path" | "manifest">,
): { folder: string; hasEntry: boolean } {
  if (tree === undefined) return { folder: path, hasEntry: true };
  return { folder: join(path, tree.folder ?? PROJECT_FOLDER), hasEntry: tree.entry !== undefined };
}

/** Recreates the links of a restored package, for a worker that may not write to it. Throws like `packageManifest`. */
export function completePackage(sha256: string): void {
  atOnce(completion(packagePath(sha256), packageManifest(sha256)));
}

/** The manifest of a package. Throws like `openPackage`, but reads no other file: a package may have thousands. */
export function packageManifest(sha256: string): PackageManifest {
  return verifiedManifest(packagePath(sha256), sha256);
}

/** The schema of a package. Throws like `packageManifest`. */
export async function packageSchema(sha256: string): Promise<Schema> {
  return readSchema(packagePath(sha256), packageManifest(sha256));
}

/**
 * Returns the folder of a package, which need not exist. Throws INVALID_ARGUMENT unless `sha256` is a SHA-256 in
 * hexadecimal.
 */
export function packagePath(sha256: string): string {
  if (!/^[0-9a-f]{64}$/.test(sha256)) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `opening a package: expected its SHA-256 as 64 hexadecimal digits, found ${JSON.stringify(sha256.slice(0, 80))}`,
    );
  }
  return join(home(), "packages", sha256);
}

/** Verifies all files of a package against its hash, and returns its manifest. */
export function verifiedPackage(path: string, sha256: string): PackageManifest {
  return atOnce(verification(path, sha256));
}

/**
 * Verifies the files `names` of a package, by default all, against its hash, and returns its manifest. It yields between
 * chunks, so that the event loop can run. Shortly after a full verification, it hashes only the files that were touched.
 */
export function* verification(path: string, sha256: string, names?: readonly string[]): DiskSteps<PackageManifest> {
  const manifest = verifiedManifest(path, sha256);
  const last = verified.of(path);
  const startedAtMs = Date.now();
  // The parts of a package share most files, which need to be read only once.
  const hashesByInode = new Map<number, string | undefined>();
  for (const name of names ?? Object.keys(manifest.files)) {
    const found = readPart(path, name, PACKAGE_BYTES_MAX, (_, stats) => stats);
    const isKnown = isUntouchedSince(last, found) ||
      (found.nlink > 1 && hashesByInode.get(found.ino) === manifest.files[name]);
    if (manifest.parts !== undefined) hashesByInode.set(found.ino, manifest.files[name]);
    if (!isKnown && (yield* hashOfPart(path, name, found.size)) !== manifest.files[name]) {
      throw changed(path, name);
    }
    yield;
  }
  if (names === undefined && last === undefined) noteVerified(path, startedAtMs);
  return manifest;
}

/**
 * Whether a package was stored minutes ago, and `mayLeaveToWorkers` holds. Its writer has checked the files, so the
 * further steps of a deploy need not.
 */
export function isLargeAndFresh(sha256: string): boolean {
  return orElse(() => {
    const ageMs = Date.now() - lstatSync(join(packagePath(sha256), MANIFEST_FILE)).mtimeMs;
    return Math.abs(ageMs) < ROLL_OUT_MS && mayLeaveToWorkers(sha256);
  }, false);
}

/**
 * Whether the agent may leave the hashing of a package to the workers: it is large or has many files, and no damage was found in
 * this home. Throws like `packageManifest`.
 */
export function mayLeaveToWorkers(sha256: string): boolean {
  if (withDamage.has(dirname(packagePath(sha256)))) return false;
  const manifest = packageManifest(sha256);
  return manifest.largeBytes !== undefined || hasManyFiles(manifest);
}

/** Whether work for each file of a package takes noticeable time and memory. */
export function hasManyFiles({ files }: PackageManifest): boolean {
  return fileCounts.getOrInsertComputed(files, () => Object.keys(files).length) >= MANY_FILES;
}

/** Records the parsed form of the manifest with this hash. The file in `path` is still hashed before it counts. */
export function noteParsed(path: string, sha256: string, manifest: PackageManifest): void {
  // The timer keeps the manifest from being collected between the steps of a deploy.
  if (hasManyFiles(manifest)) setTimeout(() => manifest, 1 * MINUTE).unref();
  setBounded(parsed, path, { sha256, manifest: new WeakRef(manifest) }, PARSED_MAX);
}

/** Records that all files of the package in `path` had the right hashes at a time. */
export function noteVerified(path: string, atMs: number): void {
  verified.add(path, atMs);
}

function verifiedManifest(path: string, sha256: string): PackageManifest {
  const folder = lstatSync(path, { throwIfNoEntry: false });
  if (folder === undefined) {
    throw new CellError("NOT_FOUND", `opening the package ${sha256}: there is no folder ${path}. ${ADVICE}`);
  }
  if (!folder.isDirectory()) throw damaged(path, "the folder itself", "it is something else");
  const last = hashedManifests.of(path);
  const atMs = Date.now();
  const entry = parsed.get(path);
  const known = entry?.sha256 === sha256 ? entry.manifest.deref() : undefined;
  if (known && readPart(path, MANIFEST_FILE, MANIFEST_BYTES_MAX, (_, found) => isUntouchedSince(last, found))) {
    return known;
  }
  const bytes = verifiedBytes(path, MANIFEST_FILE, sha256, MANIFEST_BYTES_MAX);
  const manifest = known ?? parseManifest(new TextDecoder().decode(bytes), join(path, MANIFEST_FILE));
  if (known === undefined) noteParsed(path, sha256, manifest);
  hashedManifests.add(path, atMs);
  return manifest;
}

function verifiedBytes(folder: string, name: string, hash: string | undefined, bytesMax: number): Uint8Array {
  const bytes = readPart(folder, name, bytesMax, (file) => readFileSync(file));
  if (sha256Of(bytes) !== hash) throw changed(folder, name);
  return bytes;
}

function* hashOfPart(folder: string, name: string, length: number): DiskSteps<string> {
  try {
    return yield* hashing({ path: `${folder}/${name}`, length });
  } catch (error) {
    throw damaged(folder, name, (error as Error).message, error);
  }
}

function readPart<T>(folder: string, name: string, bytesMax: number, read: (file: string, found: Stats) => T): T {
  const path = `${folder}/${name}`;
  try {
    const found = lstatSync(path, { throwIfNoEntry: false });
    if (found === undefined) throw damaged(folder, name, "it is missing");
    // A symbolic link could point anywhere, and could change after the check.
    if (!found.isFile()) throw damaged(folder, name, "it is not a plain file");
    if (found.size > bytesMax) throw damaged(folder, name, `it has ${found.size} bytes`);
    // Landlock does not keep the program of another release from changing the mode of a shared file.
    if ((found.mode & READABLE_MODE) === 0) chmodSync(path, READABLE_MODE);
    return read(path, found);
  } catch (error) {
    throw error instanceof CellError ? error : damaged(folder, name, (error as Error).message, error);
  }
}

function readSchema(folder: string, { files }: PackageManifest): Schema {
  const text = new TextDecoder().decode(verifiedBytes(folder, SCHEMA_FILE, files[SCHEMA_FILE], SMALL_PACKAGE.bytesMax));
  const noSchema = (error: Error) => damaged(folder, SCHEMA_FILE, `it is no schema: ${error.message}`, error);
  return orThrow(() => parseSchema(JSON.parse(text)), noSchema);
}

/** Restores a tree's links and modes from its manifest. Archives and backups hold only plain files. */
function* completion(folder: string, manifest: PackageManifest): DiskSteps<void> {
  const { service, tree } = manifest;
  if (tree === undefined) return;
  const { links, executables, writable = {} } = tree;
  const toData = Object.keys(writable).filter((name) => !isBehindLink(dirname(name), writable)).map((name) =>
    [join(tree.folder!, name), join("../../data", service, name)] as const
  );
  const modes = modesOf(tree, manifest.files);
  for (const name of executables.filter((name) => !modes.has(name))) {
    const path = join(folder, name);
    if ((lstatSync(path).mode & EXECUTABLE_MODE) !== EXECUTABLE_MODE) chmodSync(path, EXECUTABLE_MODE);
    yield;
  }
  for (const [name, target] of [...Object.entries(links), ...toData]) {
    const path = join(folder, name);
    const text = relative(dirname(path), join(folder, target)) || ".";
    try {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      symlinkSync(text, path);
    } catch (error) {
      const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink();
      if (!isLink || readlinkSync(path) !== text) throw damaged(folder, name, `it is no link to ${target}`, error);
    }
    yield;
  }
  for (const [name, mode] of modes) {
    const path = join(folder, name);
    const found = lstatSync(path);
    // `chmod` would follow a link that has replaced the file. A sandboxed worker leaves the modes to its agent.
    if (!found.isSymbolicLink() && (found.mode & 0o7777) !== mode) tolerating(["EROFS"], () => chmodSync(path, mode));
    yield;
  }
  for (const name of Object.keys(manifest.files)) if (DATABASE_NAME.test(name)) addWalFiles(join(folder, name));
  yield* linksToData(folder, manifest);
}

/**
 * SQLite opens a database in WAL mode in a read-only folder only if these two files exist. The manifest does not list
 * them, because a process of root without a sandbox changes and deletes them.
 */
function addWalFiles(database: string): void {
  for (const suffix of isInWalMode(database) ? ["-wal", "-shm"] : []) {
    // A sandboxed worker uses those that the agent has made.
    tolerating(
      ["EEXIST", "EROFS", "EACCES"],
      () => writeFileSync(database + suffix, "", { flag: "wx", mode: READABLE_MODE }),
    );
  }
}

function changed(folder: string, name: string): CellError {
  return damaged(folder, name, "it was changed");
}

/** Records damage to the package in `folder`, and returns the error for it. */
function damaged(folder: string, name: string, why: string, cause?: unknown): CellError {
  withDamage.add(dirname(folder));
  return new CellError(
    "DATA_LOSS",
    `opening the package ${folder}: ${name} is not what was built: ${why}. ${ADVICE}`,
    { cause },
  );
}
