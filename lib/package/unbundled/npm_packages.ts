import { existsSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { foldersAbove, type UntrustedPackageFilter } from "../../host/file_trust/mod.ts";
import { SCRIPT_NAME } from "../bundler/mod.ts";
import { exclusionsOf, hasDotName, kindOf, matcherOf } from "./file_patterns.ts";

/** The fields of a package.json that Cell uses. */
export interface NpmManifest {
  readonly os?: unknown;
  readonly cpu?: unknown;
  readonly files?: unknown;
  readonly bin?: string | object;
  readonly scripts?: { readonly [name: string]: unknown };
  readonly dependencies?: object;
  readonly devDependencies?: object;
  readonly optionalDependencies?: object;
  readonly peerDependencies?: object;
  readonly peerDependenciesMeta?: { readonly [name: string]: { readonly optional?: boolean } | undefined };
}

/** Captures the folder and the name of the innermost npm package in a path. */
const PACKAGE_FOLDER = /^(.*\/node_modules\/((?:@[^/]+\/)?[^/]+))(?:\/|$)/;
/**
 * Matches files that npm packages do not need at run time: declarations, source maps, docs and build leftovers.
 * TypeScript's own `lib.*.d.ts` files are needed.
 */
const NOT_NEEDED =
  /(?<!\/lib(?:\.[\w.]+)?)\.d\.[cm]?ts$|\.(?:[cm]?[jt]s|css)\.map$|\.(?:o|tsbuildinfo)$|\/(?:readme|changelog|history)[^/]*\.md$/i;

/** The folder of the installed package that a path belongs to; undefined for the user's own files. */
export function packageFolderOf(path: string): string | undefined {
  return PACKAGE_FOLDER.exec(path)?.[1];
}

/** The name of the installed package that a path belongs to; the path itself for the user's own files. */
export function packageNameOf(path: string): string {
  return PACKAGE_FOLDER.exec(path)?.[2] ?? path;
}

/** The name of the package that a specifier begins with; undefined for a path. */
export function packageInSpecifier(specifier: string): string | undefined {
  return /^(?:@[^/]+\/)?[^./@#][^/]*/.exec(specifier)?.[0];
}

/**
 * Returns the path at which the runtime finds an npm package from a file or folder, without resolving links. Undefined
 * if it is not installed.
 */
export function findPackage(name: string, from: string, hidden: UntrustedPackageFilter): string | undefined {
  // Ignore an installed package named "cell", because a running service gets that module from Cell's binary.
  if (name === "cell") return undefined;
  return foldersAbove(from).map((folder) => join(folder, "node_modules", name))
    .find((path) => kindOf(path) === "folder" && !hidden.has(path));
}

/** Reads a folder's package.json. Returns an empty manifest if it is missing or unreadable. */
export function npmManifestOf(folder: string): NpmManifest {
  return orElse(() => Object(Bun.JSONC.parse(readFileSync(join(folder, "package.json"), "utf8"))), {});
}

/**
 * Returns the names of the packages that an npm package may load. An optional peer dependency is omitted if the project
 * has it only as a dev dependency.
 */
export function dependenciesOf(folder: string, project: NpmManifest): string[] {
  const { dependencies, optionalDependencies, peerDependencies, peerDependenciesMeta } = npmManifestOf(folder);
  const isTool = (name: string): boolean =>
    peerDependenciesMeta?.[name]?.optional === true && Object.hasOwn(project.devDependencies ?? {}, name) &&
    !Object.hasOwn(project.dependencies ?? {}, name);
  const peers = Object.keys({ ...peerDependencies, ...peerDependenciesMeta }).filter((name) => !isTool(name));
  return [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]
    .filter((name) => packageInSpecifier(name) === name && !name.startsWith("@types/"));
}

/** Every file of a package that it may need to run, without the packages that are installed inside of it. */
export function filesOfPackage(folder: string): string[] {
  const files: string[] = [];
  const walk = (current: string): void => {
    for (const entry of readdirSync(current, { withFileTypes: true })) {
      const path = join(current, entry.name);
      if (entry.isDirectory()) {
        if (entry.name !== ".git" && path !== join(folder, "node_modules")) walk(path);
      } else if (!NOT_NEEDED.test(path) && !entry.name.startsWith(".env") && kindOf(path) === "file") files.push(path);
    }
  };
  walk(folder);
  return packageFolderOf(folder) === undefined ? publishedOf(folder, files) : files;
}

/**
 * Filters a linked package to its code and the files that it would publish. It is a working folder, which may hold keys
 * and notes.
 */
function publishedOf(folder: string, files: readonly string[]): string[] {
  const listed = npmManifestOf(folder).files;
  const patterns = Array.isArray(listed) ? listed.map((pattern) => String(pattern).replace(/^(!?)\//, "$1")) : ["*"];
  const isListed = matcherOf(folder, ["package.json", ...patterns.filter((pattern) => !pattern.startsWith("!"))]);
  const isLeftOut = matcherOf(folder, exclusionsOf(patterns));
  return files.filter((file) =>
    !hasDotName(folder, file) && (SCRIPT_NAME.test(file) || (isListed(file) && !isLeftOut(file)))
  );
}

/** Returns the folder with a package's generated code, such as Prisma's `node_modules/.prisma`, or undefined. */
export function generatedFolderOf(folder: string): string | undefined {
  const scope = /^@([^/]+)\//.exec(packageNameOf(folder))?.[1];
  const generated = join(dirname(dirname(folder)), `.${scope}`);
  return scope !== undefined && existsSync(generated) ? realpathSync(generated) : undefined;
}
