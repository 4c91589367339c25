import { statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { textIfReadable } from "../../host/sys/mod.ts";
import { isCalledName } from "../federation/mod.ts";

/** The maximum number of files scanned. Only the compiler sees the rest. */
const FILES_MAX = 500;

/**
 * Matches an import, and captures its specifier and its optional type attribute, as in `with { type: "text" }`. The
 * attribute may also be an option of `import()`.
 */
const IMPORTS =
  /(?:\bfrom|\bimport)\s*\(?\s*["']([^"'\n]+)["'](?:\s*(?:with|,\s*\{\s*with\s*:)\s*\{\s*["']?type["']?\s*:\s*["'](\w+)["'])?/g;
const EXTENSIONS = ["", ".ts", ".tsx", ".mts", ".js", "/index.ts"];

/** The imports of a file, and of the files that it imports by relative paths. */
export interface ScannedImports {
  /** The names of all `cell:NAME`, types included. */
  readonly services: ReadonlySet<string>;
  /** Whether the file itself imports "cell" or "cell:NAME". */
  readonly isDirect: boolean;
  /** The scanned files, including the entry. */
  readonly files: ReadonlySet<string>;
  /** The files that are imported with a type attribute such as "text", and that type. */
  readonly types: ReadonlyMap<string, string>;
  /** The paths that were tried for imports that could not be found. */
  readonly missing: ReadonlySet<string>;
  /** The imports that were not followed, such as those of packages. */
  readonly names: ReadonlySet<string>;
}

/**
 * Finds a file's imports by scanning its text, since this runs at every start without the compiler. It also finds
 * mentions in comments, which is harmless.
 */
export function scanImports(entry: string): ScannedImports {
  const services = new Set<string>();
  const files = new Set([entry]);
  const types = new Map<string, string>();
  const missing = new Set<string>();
  const names = new Set<string>();
  let isDirect = false;
  for (const file of files) {
    for (const [, specifier = "", type] of importsOf(file)) {
      if (specifier === "cell" || specifier.startsWith("cell:")) {
        if (file === entry) isDirect = true;
        const service = specifier.slice("cell:".length);
        if (isCalledName(service)) services.add(service);
      } else if (specifier.startsWith(".") && files.size < FILES_MAX) {
        const paths = pathsOf(resolve(dirname(file), specifier));
        const imported = paths.find((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
        if (imported === undefined) {
          for (const path of paths) missing.add(path);
          continue;
        }
        files.add(imported);
        if (type !== undefined) types.set(imported, type);
      } else names.add(specifier);
    }
  }
  return { services, isDirect, files, types, missing, names };
}

/** Returns the candidate files for a relative import. "./part.js" may be part.ts. */
function pathsOf(path: string): string[] {
  const written = path.replace(/\.([cm]?)js$/, ".$1ts");
  return [...EXTENSIONS.map((extension) => path + extension), ...(written === path ? [] : [written])];
}

function importsOf(file: string): Iterable<RegExpExecArray> {
  return textIfReadable(file)?.matchAll(IMPORTS) ?? [];
}
