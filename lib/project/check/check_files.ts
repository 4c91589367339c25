import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { CellError, orElse, SECOND } from "../../base/mod.ts";
import { cacheDirectory, serviceNameOf } from "../../host/home/mod.ts";
import { declaringModules, type Schema } from "../../schema/mod.ts";
import { configFileOf, loadService, problemLines, SchemaErrors } from "../../schema/typescript/mod.ts";
import {
  connectService,
  type DeclaredEvents,
  handlerIncompatibilities,
  isOpenName,
  resolveSourceFile,
  scanImports,
  signedSchema,
} from "../../service/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import {
  expansionDeclarations,
  pointToTypes,
  projectFolder,
  readProjectConfig,
  readServiceSchema,
  restoreRuntimeTypes,
  writeFileDeclaration,
  writeSdkDeclaration,
  writeServiceDeclaration,
  writeTestDeclaration,
} from "../editor_setup/mod.ts";
import { withoutProxyMethods } from "../../service/proxy_protocol/mod.ts";
import { explainMissing } from "./explain_missing_service.ts";
import { excerptOf, type Problem, sortedProblems } from "./problem.ts";
import { typeCheck } from "./type_check.ts";

/** The timeout for connecting to a running service. */
const CONNECT_TIMEOUT_MS = 10 * SECOND;
/** The fallback name for a file whose name is not a valid service name, which a script does not need. */
const NAMELESS = "script";
/** The `type` import attributes that give a string: a file's content, or the path of its copy. */
const TEXTS: ReadonlySet<string> = new Set(["text", "file"]);

/** The options of `checkFiles`. */
export interface CheckOptions {
  /** Checks against the schemas in `.cell/types` instead of those of running services. @default false */
  offline?: boolean;
  /** Leaves out the comparison of handlers and publishers, which a deploy makes by itself. @default false */
  skipsEvents?: boolean;
  /** Returns the schemas of a file's dependencies, so that they need not be running. @default none */
  dependenciesOf?: (file: string) => Promise<ReadonlyMap<string, Schema>>;
  /** Returns the schema of a service that neither runs nor is deployed, from its source. @default none */
  undeployed?: (service: string, importer: string) => Promise<Schema | undefined>;
  /**
   * Updates the macros' declarations, after the services' declarations were written. Resolves to warnings. @default
   * none
   */
  expand?: (files: readonly string[]) => Promise<readonly string[]>;
}

/** The result of `checkFiles`. */
export interface CheckReport {
  /** The absolute paths of the checked files. */
  files: string[];
  /** The services that the files call, as far as a schema of them was found. */
  services: { name: string; species: string }[];
  /** The problems, sorted by file and position. */
  problems: Problem[];
  /** A warning for each constraint in a comment that is not enforced. */
  warnings: string[];
}

/**
 * Checks that the exports of TypeScript files are serializable, and type-checks the files, including their calls of
 * other services. Writes the declarations of those services. Throws if a file cannot be read at all.
 */
export async function checkFiles(files: readonly string[], options: CheckOptions = {}): Promise<CheckReport> {
  const paths = [...new Set(files.map(resolveSourceFile))];
  const report: CheckReport = { files: paths, services: [], problems: [], warnings: [] };
  const declared: DeclaredEvents[] = [];
  for (const [project, members] of Map.groupBy(paths, projectFolder)) {
    const known = new Map<string, Schema>();
    for (const file of members) {
      for (const [name, schema] of await options.dependenciesOf?.(file) ?? []) known.set(name, schema);
    }
    const { services, problems, warnings, events } = await checkProject(project, members, known, options);
    declared.push(...events);
    report.services.push(...services);
    report.warnings.push(...warnings);
    report.problems.push(...problems);
  }
  if (!options.skipsEvents) report.problems.push(...handlerIncompatibilities(declared).map(problemOf));
  report.problems = sortedProblems(report.problems).map(withExcerpt);
  return report;
}

async function checkProject(
  project: string,
  files: readonly string[],
  known: ReadonlyMap<string, Schema>,
  { offline = false, undeployed, expand }: CheckOptions,
): Promise<Omit<CheckReport, "files"> & { events: DeclaredEvents[] }> {
  const schemas = new Map<string, Schema>();
  const missing = new Map<string, CellError>();
  const declarations = [writeSdkDeclaration(project), writeTestDeclaration(project)];
  for (const name of [...new Set(files.flatMap((file) => [...scanImports(file).services]))].sort()) {
    try {
      schemas.set(name, known.get(name) ?? (offline ? recordedSchema(project, name) : await serviceSchema(name)));
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      const importer = files.find((file) => scanImports(file).services.has(name))!;
      const schema = error.code === "NOT_FOUND" && !offline ? await undeployed?.(name, importer) : undefined;
      if (schema === undefined) missing.set(name, error);
      else schemas.set(name, schema);
    }
  }
  for (const [name, schema] of schemas) declarations.push(writeServiceDeclaration(project, name, schema));
  const warnings: string[] = [];
  try {
    warnings.push(...await expand?.(files) ?? []);
  } catch (error) {
    if (!(error instanceof SchemaErrors)) throw error;
    return { services: servicesOf(schemas), problems: error.problems.map(problemOf), warnings, events: [] };
  }
  declarations.push(...expansionDeclarations(project, files.flatMap((file) => [...scanImports(file).files])));
  for (const [name, type] of importedFiles(files)) declarations.push(writeFileDeclaration(project, name, type));
  const configFile = configFileOf(files[0]!);
  const config = configFile === undefined ? undefined : await readProjectConfig(configFile);
  if (config !== undefined) await restoreRuntimeTypes(project, config, files[0]!);
  const user = files.find((file) => [...scanImports(file).files].some(importsCell));
  const { advice } = config === undefined || user === undefined ? {} : await pointToTypes(project, config, user);
  // The type checker runs in a child process, in parallel with the schema reader in this process.
  const typeProblems = typeCheck(project, config, files, declarations);
  const problems: Problem[] = [];
  const events: DeclaredEvents[] = [];
  if (advice !== undefined) warnings.push(advice);
  for (const file of files) {
    const read = await readExports(file, schemas, missing);
    problems.push(...read.problems);
    warnings.push(...read.warnings);
    if (read.declared !== undefined) events.push(read.declared);
  }
  problems.push(...(await typeProblems).map((problem) => explainMissing(problem, missing, offline)));
  return { services: servicesOf(schemas), problems, warnings, events };
}

function servicesOf(schemas: ReadonlyMap<string, Schema>): CheckReport["services"] {
  return [...schemas].map(([name, { species }]) => ({ name, species }));
}

function importsCell(file: string): boolean {
  return /["']cell(?:[:/][^"'\n]*)?["']/.test(textIfReadable(file) ?? "");
}

export async function serviceSchema(name: string): Promise<Schema> {
  if (isOpenName(name)) return await signedSchema(name);
  await using service = await connectService(name, { timeoutMs: CONNECT_TIMEOUT_MS });
  return withoutProxyMethods(await service.schema());
}

function recordedSchema(project: string, name: string): Schema {
  const schema = readServiceSchema(project, name);
  if (schema !== undefined) return schema;
  throw new CellError("NOT_FOUND", `${project}/.cell/types has no schema of ${name}`);
}

/** Returns the problems that prevent the file's exports from being serialized, any warnings, and its events. */
async function readExports(
  file: string,
  schemas: ReadonlyMap<string, Schema>,
  missing: ReadonlyMap<string, CellError>,
): Promise<Pick<CheckReport, "problems" | "warnings"> & { declared?: DeclaredEvents | undefined }> {
  const service = orElse(() => serviceNameOf(file), NAMELESS);
  try {
    const { warnings = [], events, eventPlaces } = await loadService(file, {
      name: service,
      cacheDirectory: cacheDirectory(),
      remoteDeclarations: declaringModules((name) => schemas.get(name)),
    });
    return {
      problems: [],
      warnings: problemLines(warnings),
      declared: events && eventPlaces && { service, events, eventPlaces },
    };
  } catch (error) {
    if (!(error instanceof SchemaErrors)) throw error;
    const follows = (hint: string): boolean => [...missing.keys()].some((name) => hint.includes(`"cell:${name}"`));
    // Drop the problems caused by an unknown service. It is reported once, at its import. The type checker reports its
    // own errors, with their codes.
    const own = error.problems.filter(({ hint, isTypeError }) => !follows(hint) && !isTypeError);
    // Ignore errors about "cell/test", which only the type checker knows.
    return { problems: own.filter(({ message }) => !message.endsWith('"cell/test"')).map(problemOf), warnings: [] };
  }
}

function problemOf({ file, line, column, path, message, hint, excerpt }: SchemaErrors["problems"][number]): Problem {
  return {
    file,
    line,
    column,
    code: undefined,
    message: path === "" ? message : `${path}: ${message}`,
    hint: hint === "" ? undefined : hint,
    excerpt,
  };
}

function withExcerpt(problem: Problem): Problem {
  const { file, line, column } = problem;
  if (problem.excerpt !== undefined || file === undefined) return problem;
  return { ...problem, excerpt: orElse(() => excerptOf(readFileSync(file, "utf8"), line, column), undefined) };
}

/**
 * Finds the files that the sources and their relative imports import with a `type` attribute, which the type checker
 * cannot resolve. Returns the type of each default export by file name. Missing files are omitted, so that the checker
 * reports them.
 */
function importedFiles(sources: readonly string[]): Map<string, "string" | "any"> {
  const types = sources.flatMap((source) => [...scanImports(source).types]);
  return new Map(types.map(([path, type]) => [basename(path), TEXTS.has(type) ? "string" : "any"]));
}
