import { dirname } from "node:path";
import type ts from "typescript";
import { CellError } from "../../../base/mod.ts";
import { FOREIGN_SOURCE, UntrustedImports } from "../../../host/file_trust/mod.ts";
import { configFileOf } from "./find_tsconfig.ts";
import { isExpansionFile } from "./macro_declaration_path.ts";
import type { RecordingFileSystem } from "./recording_file_system.ts";
import { type BunTsconfigOptions, bunTsconfigOptionsOf } from "./bun_tsconfig_options.ts";

/** How a service's files are compiled. */
export interface Settings {
  options: ts.CompilerOptions;
  /** The tsconfig.json that applies, if there is one. */
  configFile: string | undefined;
  /** The tsconfig.json options that the runtime and the bundler also need. */
  runtimeOptions: BunTsconfigOptions | undefined;
}

/**
 * The tsconfig.json options that affect module resolution or the type of an expression. Strict mode is always on, since
 * types would otherwise lose `null` and `undefined`.
 */
const RESPECTED_OPTIONS = [
  "allowArbitraryExtensions",
  "baseUrl",
  "customConditions",
  "exactOptionalPropertyTypes",
  "experimentalDecorators",
  "jsx",
  "jsxFactory",
  "jsxFragmentFactory",
  "jsxImportSource",
  "moduleSuffixes",
  "noUncheckedIndexedAccess",
  "paths",
  "pathsBasePath",
  "preserveSymlinks",
  "rootDirs",
  "useUnknownInCatchVariables",
];

/**
 * Reads the tsconfig.json that applies to a file; a broken or missing one leaves the defaults. Throws PERMISSION_DENIED when it
 * extends a file that another user has put there.
 */
export function readSettings(compiler: typeof ts, entry: string, files: RecordingFileSystem): Settings {
  const options: ts.CompilerOptions = {
    allowImportingTsExtensions: true,
    allowJs: true,
    customConditions: ["bun"],
    jsx: compiler.JsxEmit.Preserve,
    module: compiler.ModuleKind.Preserve,
    moduleDetection: compiler.ModuleDetectionKind.Force,
    moduleResolution: compiler.ModuleResolutionKind.Bundler,
    noEmit: true,
    noLib: true,
    resolveJsonModule: true,
    skipLibCheck: true,
    strict: true,
    target: compiler.ScriptTarget.ESNext,
    types: [],
  };
  const configFile = configFileOf(entry);
  if (configFile === undefined) return { options, configFile, runtimeOptions: undefined };
  const foreign = new UntrustedImports(entry);
  let refused: string | undefined;
  const given: ts.CompilerOptions = parseConfigFile(compiler, configFile, {
    fileExists: (name) => files.fileExists(name),
    readFile: (name) => {
      if (foreign.has(name)) refused = name;
      return files.readFile(name);
    },
  }).options;
  if (refused !== undefined) {
    throw new CellError("PERMISSION_DENIED", `reading ${refused}, which ${configFile} extends: ${FOREIGN_SOURCE}`);
  }
  for (const name of RESPECTED_OPTIONS) if (given[name] !== undefined) options[name] = given[name];
  return { options, configFile, runtimeOptions: bunTsconfigOptionsOf(compiler, given, dirname(configFile)) };
}

/** Declaration files that a tsconfig.json includes: they may declare globals that no import leads to. */
export function includedDeclarations(compiler: typeof ts, configFile: string, files: RecordingFileSystem): string[] {
  return parseConfigFile(compiler, configFile, files, compiler.sys.readDirectory).fileNames
    .filter((name) =>
      /\.d\.[cm]?ts$/.test(name) && !name.includes("/node_modules/") && !name.endsWith("/cell-env.d.ts")
    )
    // Skip the declarations that `cell expand` generated. A file with `@expand` tags references its own, and a file
    // without tags must not get a stale one.
    .filter((name) => !isExpansionFile(name))
    // The reader provides "cell" and "cell:NAME" itself, so these files would declare them twice.
    .filter((name) => !/^\s*declare module "cell[":/]/m.test(files.readFile(name) ?? ""));
}

function parseConfigFile(
  compiler: typeof ts,
  path: string,
  files: Pick<RecordingFileSystem, "fileExists" | "readFile">,
  readDirectory: ts.ParseConfigHost["readDirectory"] = () => [],
): ts.ParsedCommandLine {
  const host: ts.ParseConfigHost = {
    useCaseSensitiveFileNames: true,
    fileExists: (name) => files.fileExists(name),
    readFile: (name) => files.readFile(name),
    readDirectory,
  };
  const { config } = compiler.readConfigFile(path, host.readFile);
  return compiler.parseJsonConfigFileContent(config ?? {}, host, dirname(path), undefined, path);
}
