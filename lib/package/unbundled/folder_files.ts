import { existsSync, readdirSync, realpathSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import ignore, { type Ignore } from "ignore";
import { CellError } from "../../base/mod.ts";
import { foldersAbove } from "../../host/file_trust/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import type { ServiceConfig } from "../config/mod.ts";
import { PACKAGE_FILES_MAX } from "../format/mod.ts";
import { isDatabase, isJournal } from "./database_files.ts";
import { exclusionsOf, isInside, kindOf, matcherOf } from "./file_patterns.ts";
import { largestParts } from "./tree_size.ts";

/** Matches the names that are never listed, at any depth. The variables in a cell.toml may be passwords. */
const PRIVATE_NAME = /^(?:\.git|\.env(?:\..*)?|\.cell|cell\.toml|__pycache__)$/;
const PLACEHOLDER = /^\.(?:gitkeep|keep|gitignore)$/;
/** Matches the names of files that hold secrets, and of those that may hold a private key. */
const SECRET_NAME = /\.(?:env|p12|pfx)$/i;
const KEY_NAME = /\.(?:pem|key)$|\/id_(?:rsa|dsa|ecdsa|ed25519)$/i;

/** The absolute paths in a folder. No link was followed. */
export interface FolderListing {
  readonly files: string[];
  readonly links: string[];
  /** The empty folders, including those whose contents are all excluded or are only a placeholder for git. */
  readonly emptyFolders: string[];
}

/** Returns true if a path is excluded. A walk does not enter an excluded folder. */
export type PathFilter = (path: string, isFolder: boolean) => boolean;

/** Lists a folder. Throws RESOURCE_EXHAUSTED when it has more files than a package holds. */
export function listFolder(root: string, staysOut: PathFilter): FolderListing {
  const listing: FolderListing = { files: [], links: [], emptyFolders: [] };
  const walk = (folder: string): void => {
    const entries = readdirSync(folder, { withFileTypes: true })
      .filter((entry) => !PRIVATE_NAME.test(entry.name) && !isJournal(join(folder, entry.name)))
      .filter((entry) => !(entry.isFile() && isBackupKey(join(folder, entry.name))))
      .filter((entry) => !staysOut(join(folder, entry.name), entry.isDirectory()));
    if (folder !== root && entries.every(({ name }) => PLACEHOLDER.test(name))) {
      return void listing.emptyFolders.push(folder);
    }
    for (const entry of entries) {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) walk(path);
      else if (entry.isSymbolicLink()) listing.links.push(path);
      else if (entry.isFile()) listing.files.push(path);
    }
    if (listing.files.length <= PACKAGE_FILES_MAX) return;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `packing ${root}: a package holds at most ${PACKAGE_FILES_MAX} files, and ${folder} exceeds that. ` +
        largestParts(listing.files, root, "files"),
    );
  };
  walk(root);
  return listing;
}

/** Whether this is the file that a deploy tells the user to make. A site that serves its folder would publish it. */
function isBackupKey(file: string): boolean {
  return basename(file) === "backup.key" && /^[0-9a-f]{48}\s*$/.test(textIfReadable(file) ?? "");
}

/**
 * Returns a filter that applies the `.gitignore` files in and below a folder, and those above it in its repository. The
 * ones above are skipped if they ignore the folder itself, because nothing would be left.
 */
export function gitignoreFilter(root: string): PathFilter {
  const rules = new Map<string, Ignore | undefined>();
  const rulesOf = (folder: string): Ignore | undefined =>
    rules.getOrInsertComputed(folder, () => {
      const text = textIfReadable(join(folder, ".gitignore"));
      return text ? ignore({ ignorecase: false, allowRelativePaths: true }).add(text) : undefined;
    });
  const isIgnored = (path: string, isFolder: boolean, top: string): boolean => {
    // The nearest .gitignore with a matching rule decides.
    for (let folder = path; folder !== top;) {
      folder = dirname(folder);
      const result = rulesOf(folder)?.test(relative(folder, path) + (isFolder ? "/" : ""));
      if (result?.ignored || result?.unignored) return result.ignored;
    }
    return false;
  };
  const repository = foldersAbove(root).find((folder) => existsSync(join(folder, ".git"))) ?? root;
  const top = isIgnored(root, true, repository) ? root : repository;
  return (path, isFolder) => isIgnored(path, isFolder, top);
}

/**
 * Lists the `[cell.http] static` folder of the service in `folder`. Names that are never served are omitted, and
 * databases are listed separately. `.gitignore` applies only if the static folder is the service's folder itself.
 * Throws INVALID_ARGUMENT if it is missing or outside `folder`, or has a secret that `config` does not name.
 */
export function listStaticFolder(
  folder: string,
  name: string,
  config: Pick<ServiceConfig, "files" | "exclude">,
): FolderListing & { readonly databases: string[] } {
  const path = join(folder, name);
  if (kindOf(path) !== "folder") {
    throw new CellError(
      "INVALID_ARGUMENT",
      `[cell.http] static: there is no folder ${path}. If a command makes it, name that: [cell] build = ["npm", "run", "build"]`,
    );
  }
  const root = realpathSync(path);
  if (!isInside(root, folder)) {
    throw new CellError("INVALID_ARGUMENT", `[cell.http] static: the link ${path} leads out of ${folder}`);
  }
  const isIgnored = root === folder ? gitignoreFilter(folder) : () => false;
  const listing = listFolder(
    root,
    (path, isFolder) => /^\.(?!well-known$)/.test(basename(path)) || isIgnored(path, isFolder),
  );
  assertNoSecrets(folder, listing.files, config);
  // Vite's manifest is not served either, but it tells which files are hashed.
  const manifest = join(root, ".vite", "manifest.json");
  if (kindOf(manifest) === "file" && realpathSync(manifest) === manifest) listing.files.push(manifest);
  const { files = [], databases = [] } = Object.groupBy(
    listing.files,
    (file) => isDatabase(file) ? "databases" : "files",
  );
  return { ...listing, files, databases };
}

/** Throws INVALID_ARGUMENT if a site would publish a private key or a file of variables that the user has not named. */
function assertNoSecrets(
  folder: string,
  served: readonly string[],
  { files = [], exclude = [] }: Pick<ServiceConfig, "files" | "exclude">,
): void {
  const isExcluded = matcherOf(folder, [...exclusionsOf(files), ...exclude]);
  const isSecret = (file: string): boolean =>
    SECRET_NAME.test(file) || (KEY_NAME.test(file) && /PRIVATE KEY-----/.test(textIfReadable(file) ?? ""));
  const secret = served.find((file) =>
    isSecret(file) && !isExcluded(file) && !files.some((name) => resolve(folder, name) === file)
  );
  if (secret === undefined) return;
  const list = JSON.stringify([relative(folder, secret)]);
  throw new CellError(
    "INVALID_ARGUMENT",
    `[cell.http] static: every visitor could read ${secret}, which looks like a secret. Move it out of the served ` +
      `folder, or write [cell] exclude = ${list}. To publish it: files = ${list}`,
  );
}
