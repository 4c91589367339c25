import { orElse } from "../../base/mod.ts";
import { assertUserServiceName, type Claim, claimName, markDescendants, serviceNameOf } from "../../host/home/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { problemLines, type ReadResult, SchemaErrors } from "../../schema/typescript/mod.ts";
import { fillTemplates, guardStart, logUncaughtErrors, setOwnService, watchSignalHandlers } from "../process/mod.ts";
import { handlersOf } from "./method_handlers.ts";
import {
  importFile,
  installModules,
  type ModulesOptions,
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
import { keyWarnings, setCallerRouting } from "../client/mod.ts";

/** The service name used to read a file whose own name is not a valid one. Only a script may have such a name. */
const NAMELESS = "script";

/** The options of `runFile`. */
export interface RunOptions extends Pick<ServeOptions, "allow" | "isPublic" | "routing" | "drainTimeoutMs"> {
  /** The service's name. @default serviceNameOf(file) */
  name?: string;
  /** Receives Cell's own log lines, without newlines. The user's output does not go here. */
  log: (line: string) => void;
  /** The SDK's module namespace: what user code gets for `import ... from "cell"`. */
  sdk: object;
  /** See `passModulesToThreads`. Without it threads cannot import "cell". */
  threadPreload?: string;
  /** The lock on the service's name, if the caller already holds it. `cell run --watch` holds it across restarts. */
  claim?: Claim;
  /**
   * A command that, given FILE and NAME as further arguments, calls `cacheSchema(FILE, NAME)`. When the schema is not
   * cached it is run as a child, so that the compiler's memory goes with it. Without it the compiler is loaded here.
   */
  schemaCommand?: readonly string[];
  /**
   * Regenerates the declarations for `@expand` macros, and returns whether they changed. It is called only for a file
   * that may have such tags or whose types cannot be read, so other files do not pay for it.
   */
  expand?: (path: string) => Promise<boolean>;
  /**
   * Called once the service answers. Install signal handlers here, since a user who sees that it is ready may stop it
   * at once.
   */
  onReady?: (service: RunningService, programPort: number | undefined) => void | Promise<void>;
  /** Returns the program options of a service that has `uses`, `[cell.http]` or `[cell.tcp]`. */
  program?: ((service: string) => Omit<ProgramOptions, "entry">) | undefined;
}

type Served = Pick<ServedProgram, "service" | "port">;

/** The result of `runFile`: a running service, or a script whose module has been evaluated. */
export type RunOutcome = { kind: "service"; service: RunningService } | { kind: "script" };

/**
 * Runs a TypeScript file as a service if it exports functions, and otherwise as a script. When this resolves, a
 * script's top level has run, and its pending work continues.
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
  const hasPort = program !== undefined &&
    (program.settings.http !== undefined || program.settings.isTcp || program.settings.ports !== undefined);
  if (Object.keys(source.schema.methods).length === 0 && !hasPort) {
    if (program !== undefined) {
      const { openTunnels } = await import("../program/mod.ts");
      await openTunnels(undefined, program.settings, program.watcher().addTree(), program, options.log);
    }
    fillTemplates();
    await runScript(path, source, options);
    return { kind: "script" };
  }
  if (program === undefined) fillTemplates();
  const { service, port } = await runService(path, options.name ?? serviceNameOf(path), source, program, options);
  await options.onReady?.(service, port);
  return { kind: "service", service };
}

/**
 * Returns the schema of a file, with a warning for each constraint in its comments that is not enforced. Throws the
 * file's errors. A file that exports nothing callable has no methods. For `schemaCommand` see `RunOptions`.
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
  installModules(modulesOf(path, source, options));
  serveDefaultExport(await importFile(path, { log: () => {} }), options.log);
}

/** Serves a file. It claims the name first, so that a second start fails before it runs any user code. */
async function runService(
  path: string,
  name: string,
  source: ReadResult,
  program: Omit<ProgramOptions, "entry"> | undefined,
  options: RunOptions,
): Promise<Served> {
  const claim = options.claim ?? await claimName(name);
  // Release the name however the process exits, even if user code ends it.
  const release = () => claim.release();
  process.once("exit", release);
  const guard = guardStart(name, (line) => options.log(`error: ${line}`), "ends nothing");
  // Log uncaught errors while the service starts. Once it is up, `serve` logs them itself.
  const stopLoggingErrors = logUncaughtErrors(options.log);
  try {
    setOwnService(name);
    markDescendants(name);
    installModules({ ...modulesOf(path, source, options), schemas: new Map([[name, source.schema]]) });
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

function modulesOf(path: string, { remoteImports, events }: ReadResult, { sdk }: RunOptions): ModulesOptions {
  return { sdk, source: path, importedNames: remoteImports, publishes: events?.publishes };
}
