import { dirname, resolve } from "node:path";
import type ts from "typescript";
import { type Evidence, RecordingFileSystem } from "./recording_file_system.ts";
import { isRuntimeModule } from "./module_resolution.ts";
import { readSettings } from "./compiler_settings.ts";

/** The import graph of the user's files, starting from some entry files. Packages are excluded. */
export interface FollowedImports {
  /** The files that each file imports. */
  imports: ReadonlyMap<string, readonly string[]>;
  /** For each unresolved import, the first path at which a new file would resolve it. */
  missing: string[];
  /** Maps each path at which a new file would shadow an import to the file that the import resolves to now. */
  shadowing: ReadonlyMap<string, string>;
  evidence: Evidence;
}

/**
 * Follows imports as the schema reader does, but builds no program, so the files may have errors. The entries are real
 * paths.
 */
export function followImports(compiler: typeof ts, entries: readonly string[]): FollowedImports {
  const files = new RecordingFileSystem(new Set());
  const imports = new Map<string, string[]>();
  const missing: string[] = [];
  const shadowing = new Map<string, string>();
  const find = (specifier: string, importer: string, options: ts.CompilerOptions): string[] => {
    if (/^cell(?:$|[:/])/.test(specifier) || isRuntimeModule(specifier)) return [];
    const tried: string[] = [];
    // Leave out `directoryExists`, so that the compiler also tries paths in folders that do not exist yet, and `tried`
    // records them.
    const host: ts.ModuleResolutionHost = {
      fileExists: (path) => files.fileExists(path) || (tried.push(path), false),
      readFile: (path) => files.readFile(path),
      realpath: (path) => files.realpath(path),
    };
    const found = compiler.resolveModuleName(specifier, importer, options, host).resolvedModule?.resolvedFileName;
    const places = tried.filter(isOwnCode);
    if (found === undefined) {
      if (!files.fileExists(resolve(dirname(importer), specifier))) missing.push(...places.slice(0, 1));
      return [];
    }
    for (const place of places) shadowing.set(place, found);
    return [files.realpath(found)];
  };
  for (const entry of entries) {
    const { options } = readSettings(compiler, entry, files);
    const pending = [entry];
    for (const file of pending) {
      if (imports.has(file)) continue;
      const { importedFiles, referencedFiles } = compiler.preProcessFile(files.readFile(file) ?? "", true, true);
      const found = [
        ...importedFiles.flatMap(({ fileName }) => find(fileName, file, options)),
        ...referencedFiles.map(({ fileName }) => files.realpath(resolve(dirname(file), fileName))),
      ].filter(isOwnCode);
      imports.set(file, found);
      pending.push(...found);
    }
  }
  return { imports, missing, shadowing, evidence: files };
}

function isOwnCode(path: string): boolean {
  return /\.[cm]?[jt]sx?$/.test(path) && !path.includes("/node_modules/");
}
