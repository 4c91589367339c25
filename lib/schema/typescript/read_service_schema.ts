import { resolve } from "node:path";
import { CellError } from "../../base/mod.ts";
import { UntrustedPackageFilter } from "../../host/file_trust/mod.ts";
import { finishSchema, parseSchema } from "../document/mod.ts";
import { type ProgramReading, readProgram, type ReadResult } from "./read_program.ts";
import { loadCompiler } from "./program/load_compiler.ts";
import { type Evidence, RecordingFileSystem } from "./program/recording_file_system.ts";
import type { Draft } from "./constraint_recovery/name_constrained_versions.ts";
import { loadLibrary } from "./declarations/standard_library.ts";
import { type Problem, SchemaErrors } from "./problems.ts";
import { createProgram, type ProgramParts, type SourceProgram } from "./program/create_program.ts";
import { finishEvents } from "./methods/read_events.ts";
import { withRecovered } from "./constraint_recovery/merge_constraints.ts";
import { withReducedJit } from "./program/reduced_jit.ts";
import { loadRuntimeTypes } from "./declarations/bun_and_node_declarations.ts";
import { includedDeclarations, readSettings, type Settings } from "./program/compiler_settings.ts";
import { isVirtual, RUNTIME_TYPES_FOLDER } from "./program/virtual_files.ts";
import { withTypeErrors } from "./explain_inferred_any.ts";

/** How a service is read. */
export interface ReadOptions {
  /** The service's name. */
  name: string;
  /**
   * The text of `declare module "cell:NAME" { ... }` for another service, as far as it is known. Without it everything
   * that is imported from there is `any`.
   */
  remoteDeclarations: (service: string) => string | undefined;
  /** Texts that override files on disk, by absolute path. The files need not exist. @default none */
  texts?: ReadonlyMap<string, string>;
}

/** The state that several `read` calls in one process may share. */
export type Reusable = Partial<Pick<ProgramParts, "library" | "parsed">>;

/** A `ReadResult` with all the inputs that it depends on. */
export interface Reading {
  result: ReadResult;
  /** The tsconfig.json that applied. */
  configFile: string | undefined;
  evidence: Evidence;
  /** The declarations of every other service that is imported. */
  remotes: ReadonlyMap<string, string | undefined>;
}

/** Reads a file. Throws SchemaErrors with every problem that keeps it from being a service. */
export async function read(file: string, options: ReadOptions, reuse: Reusable = {}): Promise<Reading> {
  const entry = resolve(file);
  const files = new RecordingFileSystem(new UntrustedPackageFilter(entry), options.texts);
  if (files.readFile(entry) === undefined) {
    throw new CellError("NOT_FOUND", `cannot read ${file}: there is no such file`);
  }
  const compiler = await loadCompiler();
  const { draft, about: { doc, ...others }, warnings, ownFiles, settings, remotes } = await withReducedJit(() =>
    readTypes(compiler, entry, files, options, reuse)
  );
  // Free a large package's syntax trees first, since fingerprinting its types needs as much memory again.
  if (isLarge(files)) Bun.gc(true);
  // Parse the schema as clients do, so that a schema they would reject fails here.
  const schema = parseSchema(finishSchema({ name: options.name, ...(doc === undefined ? {} : { doc }), ...draft }));
  return {
    result: {
      schema,
      ...others,
      ...(warnings.length === 0 ? {} : { warnings }),
      files: ownFiles,
      ...(files.expansionFiles.size > 0 && { mayHaveTags: true }),
      ...(settings.runtimeOptions === undefined ? {} : { runtimeOptions: settings.runtimeOptions }),
    },
    configFile: settings.configFile,
    evidence: files,
    remotes,
  };
}

/** The source size from which freeing the compiler's memory is worth about 50 ms of garbage collection. */
const LARGE_SOURCE_CHARACTERS = 1_000_000;

function isLarge({ texts }: RecordingFileSystem): boolean {
  return texts.values().reduce((sum, { length }) => sum + length, 0) >= LARGE_SOURCE_CHARACTERS;
}

/** The types read from a file, without references to compiler objects. */
interface Types extends Pick<SourceProgram, "remotes"> {
  draft: Draft;
  about: NonNullable<ProgramReading["about"]>;
  warnings: Problem[];
  ownFiles: string[];
  settings: Settings;
}

/**
 * Reads a file in two attempts at most. The first knows only the globals that the source names, and nothing of the
 * modules of Bun and Node, which are `any` then; nearly every service is read that way. If it finds a problem that more
 * types may solve, the second attempt loads them. Throws SchemaErrors with every problem of the last attempt.
 */
async function readTypes(
  compiler: ProgramParts["compiler"],
  entry: string,
  files: RecordingFileSystem,
  { remoteDeclarations }: ReadOptions,
  reuse: Reusable,
): Promise<Types> {
  const library = reuse.library ?? await loadLibrary();
  const settings = readSettings(compiler, entry, files);
  const parts: ProgramParts = {
    compiler,
    entry,
    files,
    settings,
    library,
    extraRoots: [],
    runtimeTypes: undefined,
    remoteDeclarations,
    parsed: reuse.parsed ?? new Map(),
  };
  let reading = readParts(parts);
  if (reading.attempt.problems.hasUnknownModule || reading.attempt.problems.hasUnknownType || reading.hidesAny) {
    const more = await moreDeclarations(reading, parts);
    if (more !== undefined) reading = readParts({ ...parts, ...more });
  }
  const { attempt: { problems, about }, remotes, files: ownFiles } = reading;
  if (problems.inferredAny.size > 0) {
    throw new SchemaErrors(withTypeErrors(compiler, createProgram(reading.parts), problems));
  }
  if (problems.size > 0 || about === undefined) throw new SchemaErrors(problems.sorted());
  const { draft, publishes } = recoverConstraints(reading);
  const declared = reading.attempt.events!;
  const events = finishEvents({ ...declared, publishes }, draft);
  if (events !== undefined) Object.assign(about, { events, eventPlaces: declared.places });
  return { draft, about, warnings: problems.sorted(problems.warnings), ownFiles, settings, remotes };
}

/**
 * The result of one attempt to read a service's types, with a few fields of its TypeScript program. The program itself
 * takes too much memory to keep.
 */
interface PartsReading extends Pick<SourceProgram, "remotes" | "usesRuntime" | "hidesAny"> {
  parts: ProgramParts;
  attempt: ProgramReading;
  files: string[];
}

function readParts(parts: ProgramParts): PartsReading {
  const program = createProgram(parts);
  const { remotes, usesRuntime, hidesAny } = program;
  const files = filesOf(program, parts.settings.configFile);
  return { parts, attempt: readProgram(program, parts), files, remotes, usesRuntime, hidesAny };
}

/** Returns the drafts with the constraints recovered by a second pass over the marked aliases. */
function recoverConstraints({ parts, attempt }: PartsReading): { draft: Draft; publishes: Draft } {
  const { draft, marked, methods, problems } = attempt;
  const { publishes } = attempt.events!;
  if (marked === undefined) return { draft, publishes };
  const program = createProgram({ ...parts, markedTexts: marked.texts, parsed: new Map(parts.parsed) });
  const other = readProgram(program, parts, marked.docs);
  const recovered = withRecovered(draft, other.draft, (method) => methods.get(method)!.hasResultType);
  for (const [method, paths] of recovered.lost) {
    const { node } = methods.get(method)!;
    for (const path of paths) problems.warn({ path: `${method} → ${path}`, node, depth: 0 }, LOST);
  }
  const published = withRecovered(publishes, other.events?.publishes ?? publishes, () => false);
  return { draft: recovered.draft, publishes: published.draft };
}

const LOST = "constraints of an alias or a property cannot be followed through this type and are not enforced; " +
  "write them at the property or the parameter";

const RUNTIME_ROOT = `${RUNTIME_TYPES_FOLDER}/bun-types/index.d.ts`;

/** Returns the additional declarations for a second attempt, or undefined if there are none. */
async function moreDeclarations(
  { usesRuntime, hidesAny, attempt: { problems: { hasUnknownType } } }: PartsReading,
  { compiler, files, settings: { configFile } }: ProgramParts,
): Promise<Pick<ProgramParts, "runtimeTypes" | "extraRoots"> | undefined> {
  const included = configFile === undefined ? [] : includedDeclarations(compiler, configFile, files);
  const needsRuntime = usesRuntime && hasUnknownType || hidesAny;
  if (included.length === 0 && !needsRuntime) return undefined;
  if (!needsRuntime) return { runtimeTypes: undefined, extraRoots: included };
  return { runtimeTypes: await loadRuntimeTypes(), extraRoots: [...included, RUNTIME_ROOT] };
}

function filesOf({ program }: SourceProgram, configFile: string | undefined): string[] {
  const files = program.getSourceFiles().map((file) => file.fileName)
    .filter((path) => !isVirtual(path) && !path.includes("/node_modules/"));
  return [...files, ...(configFile === undefined ? [] : [configFile])].sort();
}
