import { dirname } from "node:path";
import type ts from "typescript";
import { mayHaveTags } from "./macro_declaration_path.ts";
import type { RecordingFileSystem } from "./recording_file_system.ts";
import type { Library } from "../declarations/standard_library.ts";
import { MentionedNames } from "../declarations/mentioned_names.ts";
import { type ForeignImport, ModuleResolution, type UnresolvedImport } from "./module_resolution.ts";
import { sdkDeclaration } from "../declarations/sdk_declaration.ts";
import type { Settings } from "./compiler_settings.ts";
import {
  isVirtual,
  LIBRARY_FILE,
  placeholderText,
  RUNTIME_TYPES_FOLDER,
  SDK_FILE,
  serviceOfRemoteFile,
} from "./virtual_files.ts";

/** The inputs of `createProgram`. */
export interface ProgramParts {
  compiler: typeof ts;
  entry: string;
  files: RecordingFileSystem;
  settings: Settings;
  library: Library;
  /** Declaration files that no import leads to. */
  extraRoots: string[];
  /** The types of Bun and Node by path; without them their modules and rarer globals are `any`. */
  runtimeTypes: ReadonlyMap<string, string> | undefined;
  /** The declarations of another service, for `import ... from "cell:NAME"`. */
  remoteDeclarations: (service: string) => string | undefined;
  /** Replacement texts for some files; see `../constraint_recovery/mark_constrained_types.ts`. */
  markedTexts?: ReadonlyMap<string, string>;
  /** Files that an earlier program parsed already. */
  parsed: Map<string, ts.SourceFile>;
}

/** A service's source files with everything that they import, ready for questions about types. */
export interface SourceProgram {
  program: ts.Program;
  entry: ts.SourceFile;
  /** The files that a user of Cell writes: neither declarations nor in node_modules. */
  ownFiles: ReadonlySet<ts.SourceFile>;
  unresolved: UnresolvedImport[];
  foreign: ForeignImport[];
  /** Every service that is imported, with its declarations as far as they are known. */
  remotes: Map<string, string | undefined>;
  /** Whether the source names something that only the types of Bun and Node describe. */
  usesRuntime: boolean;
  /**
   * Whether leaving out the declarations of Bun and Node could silently give a wrong type. Their types are then `any`,
   * which a conditional type can turn into something else.
   */
  hidesAny: boolean;
}

/**
 * Creates the TypeScript program of a service. The standard library is loaded last, so that it can be pruned to the
 * globals and methods that the other files mention.
 */
export function createProgram(parts: ProgramParts): SourceProgram {
  const { compiler, entry, files, settings, runtimeTypes } = parts;
  const mentioned = new MentionedNames();
  const remotes = new Map<string, string | undefined>();
  const readFile = (path: string): string | undefined =>
    isVirtual(path) ? runtimeTypeText(parts, path) : files.readFile(path);
  const moduleHost: ts.ModuleResolutionHost = {
    fileExists: (path) => isVirtual(path) ? readFile(path) !== undefined : files.fileExists(path),
    readFile,
    directoryExists: (path) => isVirtual(path) || files.directoryExists(path),
    realpath: (path) => isVirtual(path) ? path : files.realpath(path),
    useCaseSensitiveFileNames: true,
    getCurrentDirectory: () => dirname(entry),
  };
  const resolution = new ModuleResolution(compiler, settings.options, moduleHost, runtimeTypes !== undefined, entry);

  const textOf = (path: string): string | undefined => {
    if (path === SDK_FILE) return sdkDeclaration();
    const service = serviceOfRemoteFile(path);
    if (service === undefined) return placeholderText(path) ?? readFile(path);
    const declarations = parts.remoteDeclarations(service);
    remotes.set(service, declarations);
    return declarations ?? `declare module ${JSON.stringify(`cell:${service}`)};`;
  };
  const parse = (path: string, text: string, options: ts.ScriptTarget | ts.CreateSourceFileOptions): ts.SourceFile => {
    const known = parts.parsed.get(path);
    if (known !== undefined && known.text === text) return known;
    // Let the compiler parse JSDoc only in JavaScript files, where it holds types. `../constraints/jsdoc.ts` parses the
    // few other comments that matter.
    const { ParseAll, ParseNone } = compiler.JSDocParsingMode;
    const jsDocParsingMode = /\.[cm]?jsx?$/.test(path) ? ParseAll : ParseNone;
    const given = typeof options === "object" ? options : { languageVersion: options };
    const file = compiler.createSourceFile(path, text, { ...given, jsDocParsingMode });
    parts.parsed.set(path, file);
    return file;
  };
  const libraryText = (): string => {
    const { identifiers, words } = mentioned;
    return parts.library.declarations({ identifiers, words, withRuntimeTypes: runtimeTypes !== undefined });
  };

  const host: ts.CompilerHost = {
    ...moduleHost,
    getSourceFile(path, options) {
      if (path === LIBRARY_FILE) return parse(path, libraryText(), options);
      const text = textOf(path);
      if (text === undefined) return undefined;
      const file = parse(path, parts.markedTexts?.get(path) ?? text, options);
      if (isOwn(file) && mayHaveTags(text)) referTo(files.expansionOf(path), file);
      mentioned.add(file);
      return file;
    },
    getDefaultLibFileName: () => LIBRARY_FILE,
    getCurrentDirectory: () => dirname(entry),
    getCanonicalFileName: (path) => path,
    useCaseSensitiveFileNames: () => true,
    getNewLine: () => "\n",
    writeFile() {},
    resolveModuleNameLiterals: (literals, containingFile, _redirected, _options, file) =>
      resolution.modules(literals, containingFile, file),
    // The generic parameter of this callback only repeats the type of its first one.
    resolveTypeReferenceDirectiveReferences: (references, containingFile) =>
      resolution.typeReferences(references, containingFile),
  };
  const rootNames = [entry, ...parts.extraRoots, LIBRARY_FILE];
  const program = compiler.createProgram({ rootNames, options: settings.options, host });
  const ownFiles = new Set(program.getSourceFiles().filter(isOwn));
  const usesRuntime = resolution.usesRuntimeModules || [...mentioned.identifiers].some(parts.library.isOfRuntime);
  return {
    program,
    entry: program.getSourceFile(entry)!,
    ownFiles,
    unresolved: resolution.unresolved,
    foreign: resolution.foreign,
    remotes,
    usesRuntime,
    hidesAny: usesRuntime && [...ownFiles].some((file) => turnsAnyIntoMore(compiler, file)),
  };
}

/**
 * Adds the equivalent of a `/// <reference path>` to `file`, since roots cannot be added while imports are being
 * resolved. The referenced file may be missing.
 */
function referTo(fileName: string | undefined, file: ts.SourceFile): void {
  if (fileName === undefined || file.referencedFiles.some((known) => known.fileName === fileName)) return;
  file.referencedFiles = [...file.referencedFiles, { fileName, pos: 0, end: 0 }];
}

function isOwn({ fileName, isDeclarationFile }: ts.SourceFile): boolean {
  return !isVirtual(fileName) && !isDeclarationFile && !fileName.includes("/node_modules/");
}

function runtimeTypeText({ runtimeTypes }: ProgramParts, path: string): string | undefined {
  return runtimeTypes?.get(path.slice(RUNTIME_TYPES_FOLDER.length + 1));
}

/**
 * Whether a file has constructs that turn `any` into another type: a conditional type then yields both its branches,
 * and `Parameters<any>` is `unknown[]`. All other types derived from `any` are `any`.
 */
function turnsAnyIntoMore(compiler: typeof ts, file: ts.SourceFile): boolean {
  if (/\b(Constructor)?Parameters\s*</.test(file.text)) return true;
  // A text search rules out most files without walking the tree.
  if (!/\bextends\b[^]*\?/.test(file.text)) return false;
  const hasConditional = (node: ts.Node): boolean =>
    compiler.isConditionalTypeNode(node) || compiler.forEachChild(node, hasConditional) === true;
  return hasConditional(file);
}
