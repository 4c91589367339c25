import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const SCRIPT = /\.[cm]?[jt]sx?$/;
const NAMED_IMPORTS = /\b(?:import|export)\s*\{([^{}]*)\}\s*from\s*["']cell:([^"'\n]+)["']/g;
const STAR_EXPORTS = /\bexport\s*\*\s*from\s*["']cell:([^"'\n]+)["']/g;
const REQUIRES = /require\d*\s*\(\s*["']cell:([^"'\n]+)["']/g;
/** Matches each imported name in an import list. */
const IMPORTED_NAME = /(?:^|,)\s*([\p{ID_Continue}$]+)/gu;

/** How the code of a package imports other services. */
export interface PackageImports {
  /** By service, the names in its named imports. */
  readonly names: ReadonlyMap<string, readonly string[]>;
  /** The services of an `export *`. */
  readonly reexported: ReadonlySet<string>;
  /** The services that are loaded with `require`. It is synchronous, and so cannot wait for a service's schema. */
  readonly required: ReadonlySet<string>;
}

/**
 * Finds the imports of "cell:NAME" in the text of a package's scripts. The manifest lists only those of the author's own
 * files, and no `require`. A mention in a comment is found too.
 */
export function scanPackageImports(folder: string): PackageImports {
  const names = new Map<string, string[]>();
  const reexported = new Set<string>();
  const required = new Set<string>();
  for (const script of scriptsIn(folder)) {
    const bytes = readFileSync(script);
    if (!bytes.includes("cell:")) continue;
    const text = bytes.toString();
    for (const [, list, service] of text.matchAll(NAMED_IMPORTS)) {
      const found = list!.matchAll(IMPORTED_NAME).map(([, name]) => name!);
      names.set(service!, [...names.get(service!) ?? [], ...found]);
    }
    for (const [, service] of text.matchAll(STAR_EXPORTS)) reexported.add(service!);
    for (const [, service] of text.matchAll(REQUIRES)) required.add(service!);
  }
  return { names, reexported, required };
}

/** Yields all scripts in a folder. It skips symlinks, which point to other places in the package. */
function* scriptsIn(folder: string): Generator<string, void, void> {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) yield* scriptsIn(join(folder, entry.name));
    else if (entry.isFile() && SCRIPT.test(entry.name)) yield join(folder, entry.name);
  }
}
