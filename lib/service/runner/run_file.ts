import { orElse } from "../../base/mod.ts";
import { assertUserServiceName, type Claim, claimName, markDescendants, serviceNameOf } from "../../host/home/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { problemLines, type ReadResult, SchemaErrors } from "../../schema/typescript/mod.ts";
import { guardStart, logUncaughtErrors, setOwnService, watchSignalHandlers } from "../process/mod.ts";
import { handlersOf } from "./method_handlers.ts";
import {
  importFile,
  installModules,
  passModulesToThreads,
  readSourceSchema,
  resolveSourceFile,
  setRuntimeOptions,
} from "../loader/mod.ts";
import { registerEvents, warnOfIncompatibleEvents } from "../publishing/mod.ts";
import { assertRunnable, serveDefaultExport } from "./script_mode.ts";
import type { ProgramOptions, ServedProgram } from "../program/mod.ts";
import { withProxyMethods } from "../proxy_protocol/mod.ts";
import { type RunningService, serve, type ServeOptions } from "../server/mod.ts";
import { keyWarnings, type ServiceRouting, setCallerRouting } from "../client/mod.ts";

/** What a file is called while it is read when its own name is not valid: only a script gets away with that. */
const NAMELESS = "script";

/** How a file is run. */
export interface RunOptions {
  /** @default serviceNameOf(file) */
  name?: string;
  /** Takes our own lines (not the user's output), each without a newline at its end. */
  log: (line: string) => void;
  /** The SDK's module namespace: what user code gets for `import ... from "cell"`. */
  sdk: object;
  /** See `passModulesToThreads`. Without it threads cannot import "cell". */
  threadPreload?: string;
  /** Which services may call, as `[cell.access] allow` in `cell.toml` says it. @default all */
  allow?: readonly string[] | undefined;
  /** `[cell] public` in `cell.toml`. @default false */
  isPublic?: boolean | undefined;
  /** What `[cell.routing]` in `cell.toml` says. @default nothing */
  routing?: ServiceRouting | undefined;
  /** `[cell] drain_timeout` in `cell.toml`. @default 8_000 */
  drainTimeoutMs?: number | undefined;
  /** A name that is held already (`cell run --watch` keeps it across restarts). */
  claim?: Claim;
  /**
   * A command that, given FILE and NAME as further arguments, calls `cacheSchema(FILE, NAME)`. When the schema is not
   * cached it is run as a child, so that the compiler's memory goes with it. Without it the compiler is loaded here.
   */
  schemaCommand?: readonly string[];
  /**
   * Brings the declarations of macros up to date, and tells whether they were not. It is called only for a file that may
   * have tags or cannot be read, so other files do not pay for it.
   */
  expand?: (path: string) => Promise<boolean>;
  /** Called once the service answers. Whoever is told so may stop it at once: signals are to be handled from here on. */
  onReady?: (service: RunningService, programPort: number | undefined) => void | Promise<void>;
  /** Of a service that has `uses`, `[cell.http]` or `[cell.tcp]`. */
  program?: ((service: string) => Omit<ProgramOptions, "entry">) | undefined;
}

type Served = Pick<ServedProgram, "service" | "port">;

/** What became of the file: a service that answers now, or a script whose module has been run. */
export type RunOutcome = { kind: "service"; service: RunningService } | { kind: "script" };

/**
 * Runs a TypeScript file: as a service when it exports functions, else as a script: a program without
 * methods. A script has run when this resolves; what it left pending goes on.
 */
export async function runFile(file: string, options: RunOptions): Promise<RunOutcome> {
  if (options.name !== undefined) assertUserServiceName(options.name);
  const path = resolveSourceFile(file);
  const name = options.name ?? nameForReading(path);
  const source = await readExpanded(path, name, options);
  for (const line of [...problemLines(source.warnings ?? []), ...keyWarnings(options.routing, source.schema)]) {
    options.log(`warning: ${line}`);
  }
  const { events, eventPlaces } = source;
  if (events && eventPlaces) await warnOfIncompatibleEvents({ service: name, events, eventPlaces }, options.log);
  setCallerRouting(options.routing);
  setRuntimeOptions(source.runtimeOptions ?? {});
  if (options.threadPreload !== undefined) passModulesToThreads(options.threadPreload, source.files);
  const program = options.program?.(name);
  const hasPort = program !== undefined && (program.settings.http !== undefined || program.settings.isTcp);
  if (Object.keys(source.schema.methods).length === 0 && !hasPort) {
    if (program !== undefined) {
      const { openTunnels } = await import("../program/mod.ts");
      await openTunnels(undefined, program.settings.uses, program.watcher().addTree(), options.log);
    }
    await runScript(path, source, options);
    return { kind: "script" };
  }
  const { service, port } = await runService(path, options.name ?? serviceNameOf(path), source, program, options);
  await options.onReady?.(service, port);
  return { kind: "service", service };
}

/**
 * The schema of a file's service, with a line for everything that its comments demand and nothing enforces. Throws what
 * is wrong with the file; one that exports nothing callable has no methods. For `schemaCommand` see `RunOptions`.
 */
export async function readSchema(
  file: string,
  schemaCommand: readonly string[],
  name?: string,
): Promise<{ schema: Schema; warnings: string[] }> {
  const path = resolveSourceFile(file);
  const { schema, warnings = [] } = await readSourceSchema(path, name ?? nameForReading(path), schemaCommand);
  return { schema, warnings: problemLines(warnings) };
}

async function readExpanded(path: string, name: string, { schemaCommand, expand }: RunOptions): Promise<ReadResult> {
  try {
    const source = await readSourceSchema(path, name, schemaCommand);
    if (!source.mayHaveTags || !await expand?.(path)) return source;
  } catch (error) {
    // The file may use a property or import a file that a macro has not made yet.
    if (!(error instanceof SchemaErrors) || !await expand?.(path)) throw error;
  }
  return await readSourceSchema(path, name, schemaCommand);
}

async function runScript(path: string, source: ReadResult, options: RunOptions): Promise<void> {
  assertRunnable(path, source);
  setOwnService(undefined);
  installModules({
    sdk: options.sdk,
    source: path,
    importedNames: source.remoteImports,
    publishes: source.events?.publishes,
  });
  serveDefaultExport(await importFile(path, { log: () => {} }), options.log);
}

/** The name is taken before the file is run: a second start of the same service does nothing but say so. */
async function runService(
  path: string,
  name: string,
  source: ReadResult,
  program: Omit<ProgramOptions, "entry"> | undefined,
  options: RunOptions,
): Promise<Served> {
  const claim = options.claim ?? await claimName(name);
  // Whoever ends this process, user code included, leaves nothing behind.
  const release = () => claim.release();
  process.once("exit", release);
  const guard = guardStart(name, (line) => options.log(`error: ${line}`), "ends nothing");
  // When the service is up, it does that itself.
  const stopLoggingErrors = logUncaughtErrors(options.log);
  try {
    setOwnService(name);
    markDescendants(name);
    installModules({
      sdk: options.sdk,
      source: path,
      schemas: new Map([[name, source.schema]]),
      importedNames: source.remoteImports,
      publishes: source.events?.publishes,
    });
    watchSignalHandlers(options.log);
    const { allow, isPublic, routing, drainTimeoutMs } = options;
    let registration: { close(): void } | undefined = undefined;
    const { service, port } = await loadAndServe(path, source, claim, program, options.log, {
      allow,
      isPublic,
      routing,
      drainTimeoutMs,
      shedsLoad: true,
      isTraced: true,
      onDraining: () => registration?.close(),
    });
    guard.onServing();
    registration = source.events && await registerEvents(service, source.events, options.log);
    service.stopped.then(() => process.off("exit", release));
    return { service, port };
  } catch (error) {
    claim.release();
    process.off("exit", release);
    throw error;
  } finally {
    stopLoggingErrors();
  }
}

async function loadAndServe(
  path: string,
  source: ReadResult,
  claim: Claim,
  program: Omit<ProgramOptions, "entry"> | undefined,
  log: (line: string) => void,
  serving: ServeOptions,
): Promise<Served> {
  if (program === undefined) {
    const handlers = handlersOf(path, await importFile(path, { log }), source);
    return { service: await serve(source.schema, handlers, claim, log, serving), port: undefined };
  }
  const { serveProgram } = await import("../program/mod.ts");
  const schema = withProxyMethods(source.schema, program.settings);
  const hasMethods = Object.keys(source.schema.methods).length > 0;
  const entry: ProgramOptions["entry"] = {
    load: () => importFile(path, { log: hasMethods ? log : () => {} }),
    handlersOf: hasMethods ? (exports) => handlersOf(path, exports, { ...source, schema }) : undefined,
  };
  return await serveProgram(schema, claim, log, serving, { ...program, entry });
}

function nameForReading(path: string): string {
  return orElse(() => serviceNameOf(path), NAMELESS);
}
