import { join } from "node:path";
import {
  CANARY_SPECIES_VARIABLE,
  CANARY_VARIABLE,
  DELAYED_START_VARIABLE,
  FENCE_VARIABLE,
  type Origin,
  originIn,
  SECRET_NAMES_VARIABLE,
} from "../service/agent_api/mod.ts";
import { answerWithin, CellError, realmOf, shortName } from "../base/mod.ts";
import {
  claimInstance,
  currentStage,
  markDescendants,
  markSandboxed,
  ownFolder,
  SANDBOX_VARIABLE,
} from "../host/home/mod.ts";
import type { InstalledGate } from "../data/gate/mod.ts";
import { hideSecrets, LogFile } from "../host/logs/mod.ts";
import {
  assertRunsHere,
  type DataSettings,
  linkFiles,
  openPackage,
  type Package,
  PROGRAM_FORMAT,
  protectsPackages,
  roleOf,
  unshareFiles,
  usePackage,
  withPaths,
} from "../package/mod.ts";
import type { RoleEntry } from "../service/role/mod.ts";
import type { Handler } from "../rpc/mod.ts";
import {
  endProcess,
  fillTemplates,
  guardStart,
  handlersOf,
  importFile,
  installModules,
  passModulesToThreads,
  type RunningService,
  serve,
  serveDefaultExport,
  setCallerRouting,
  setOwnService,
  setRuntimeOptions,
  SLOW_IMPORT_MS,
  watchSignalHandlers,
} from "../service/mod.ts";
import { scopeOwnSignals } from "../host/sys/mod.ts";
import { awaitStartPermission, mayFinish, startLeftMs } from "./agent_link.ts";
import { WorkerChildren } from "./capture_children.ts";
import { captureDescriptorWrites, captureOutput } from "./capture_output.ts";
import { Heartbeat } from "./heartbeat.ts";
import { sandboxAdviser } from "./sandbox_error_advice.ts";
import { claimThroughAgent } from "./sandboxed_name_claim.ts";
import { handleSignals, type Signals } from "./worker_signals.ts";
import { parseWorkerArguments, type WorkerArguments } from "./worker_arguments.ts";
import { connectIfConfined } from "../host/sandbox/mod.ts";

/** The options of `runWorker`. */
export interface WorkerOptions {
  /** The command-line arguments: SERVICE NUMBER RELEASE PACKAGE. */
  readonly args: readonly string[];
  /** The SDK's module namespace: what user code gets for `import ... from "cell"`. */
  readonly sdk: object;
  /** The module that a service's threads load before their own code. See `passModulesToThreads`. */
  readonly threadPreload: string;
  /** The command `cell __intercept`. */
  readonly interceptCommand: readonly string[];
  /** The built-in services (roles) of this binary. */
  readonly roles: readonly RoleEntry[];
  /** Runs just before the service's code, and returns the file to load. @default the package's entry */
  readonly prepare?: ((opened: Package) => Promise<string>) | undefined;
}

/**
 * Serves one instance of a deployed service until it is asked to stop, then exits the process. Throws only for invalid
 * arguments; later errors go to the log.
 */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const worker = parseWorkerArguments(options.args);
  const isHeld = process.env[DELAYED_START_VARIABLE] !== undefined;
  delete process.env[DELAYED_START_VARIABLE];
  const staysInPlace = ownFolder() !== undefined;
  const log = new LogFile(worker.instance, { takesOutput: true, staysInPlace, isRelayed: isLent() });
  captureOutput(log);
  const children = new WorkerChildren(log);
  process.on("exit", () => (children.flush(), log.flush()));
  const adviser = sandboxAdviser(worker, (line) => log.line("system", line));
  children.watchLines(adviser.onOutput);
  const note = (line: string): void => (log.line("system", line), adviser.onError(line));
  const signals = handleSignals(note, () => mayFinish(worker));
  watchSignalHandlers(note);
  const guard = guardStart(worker.instance, note, "ends the process");
  const fence = process.env[FENCE_VARIABLE];
  const lease = new AbortController();
  let gate: InstalledGate | undefined;
  const untilAllowed = async (
    species: string,
    data: DataSettings | undefined,
    runsOwnCode: boolean,
  ): Promise<InstalledGate | undefined> => {
    if (data !== undefined && fence === undefined) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `starting ${worker.service}: it has [cell.data], and this node has no lease`,
      );
    }
    if (isHeld) await awaitStartPermission(worker, species);
    if (fence === undefined) return undefined;
    const { enforceLease } = await import("./enforce_lease.ts");
    const noteNow = (line: string): void => (note(line), log.flush());
    const hasLease = await enforceLease({
      service: worker.service,
      fence: Number(fence),
      mayBlock: runsOwnCode,
      isEnding: signals.isDraining,
      note: noteNow,
      onLastChance: () => lease.abort(),
    });
    if (data === undefined) return undefined;
    const { installGate } = await import("../data/gate/mod.ts");
    return gate = await installGate({
      service: worker.service,
      fence: Number(fence),
      exclude: data.exclude,
      hasOpenFiles: data.openFiles,
      runsOwnCode,
      trustsFsync: data.trustFsync,
      launcher: options.interceptCommand,
      hasLease,
      log: note,
    });
  };
  const condition = { isHeld, untilAllowed, leaseEnding: lease.signal, onEarlyStart: signals.onEarlyStart };
  const { service, handlers } = await start(worker, condition, options, log, children, note, guard.fail).catch(
    guard.fail,
  );
  guard.onServing();
  signals.onServing(service);
  const heartbeat = new Heartbeat(service, worker, log, handlers);
  await service.stopped;
  await gate?.drain();
  await heartbeat.reportLastRuns();
  heartbeat.stop();
  children.unref();
  await endProcess(service.drainTimeoutMs, note);
}

/**
 * Delays the service's code until the worker has the agent's permission to start (if `isHeld`) and a lease (if the
 * service needs one).
 */
interface StartCondition extends Pick<Signals, "onEarlyStart"> {
  readonly isHeld: boolean;
  /** For `runsOwnCode`, see `GateOptions`. */
  untilAllowed(
    species: string,
    data: DataSettings | undefined,
    runsOwnCode: boolean,
  ): Promise<InstalledGate | undefined>;
  /** Aborts when the worker's lease is about to expire. */
  readonly leaseEnding: AbortSignal;
}

async function start(
  worker: WorkerArguments,
  { isHeld, untilAllowed, leaseEnding, onEarlyStart }: StartCondition,
  { sdk, threadPreload, roles, prepare }: WorkerOptions,
  log: LogFile,
  children: WorkerChildren,
  note: (line: string) => void,
  fail: (error: unknown) => never,
): Promise<{ service: RunningService; handlers?: Record<string, Handler> }> {
  const { service, number, release } = worker;
  const opened = await openRelease(service, worker.package);
  const { manifest, schema } = opened;
  children.isWatched = manifest.capsid?.limits.processes === undefined;
  const role = roleOf(worker.package);
  await hideOwnSecrets(opened, log);
  if (role === undefined) log.guardOutput({ isOneProcess: !children.isWatched });
  if (ownFolder() === undefined) markDescendants(service);
  else markSandboxed(service);
  if (role !== undefined) {
    setOwnService(service, worker.instance);
    const { runRole } = await import("./run_role.ts");
    (await import("../host/rest/mod.ts")).restWhenIdle();
    return { service: await runRole(worker, role, { roles, env: process.env, isHeld, onEarlyStart, log: note }) };
  }
  // A site runs no code of its own.
  if (manifest.entry !== "") await protectOtherReleases(opened);
  if (manifest.isConfined) connectIfConfined(note);
  const origin = { species: schema.species, release };
  const folder = ownFolder();
  const claim = folder === undefined
    ? await claimInstance(service, number, origin)
    : await claimThroughAgent(worker, origin, folder, note, isLent());
  // Restrict signals only under bubblewrap. A Landlock sandbox already does, and a second Landlock layer would forbid
  // moving files between folders.
  if (folder !== undefined && process.env[SANDBOX_VARIABLE] === "bubblewrap") scopeOwnSignals();
  // Release the name however the process exits, even if user code ends it.
  process.on("exit", () => claim.release());
  enterPackage(opened, claim.instance, sdk);
  const [share, ...replaces] = process.env[CANARY_VARIABLE]?.split(" ").map(Number) ?? [];
  const canary = share === undefined ? undefined : { share, replaces, species: process.env[CANARY_SPECIES_VARIABLE] };
  delete process.env[CANARY_SPECIES_VARIABLE];
  delete process.env[CANARY_VARIABLE];
  const parser = manifest.settings && await import("./lazy_release_settings.ts");
  const settings = parser?.releaseSettings(manifest);
  const givesUpEarly = isHeld && manifest.format === PROGRAM_FORMAT &&
    await (await import("./start_demands.ts")).givesUpEarly(worker, opened, note);
  const mustListen = manifest.image !== undefined &&
    await (await import("./start_demands.ts")).mustListen(worker, opened, note);
  const runsOwnCode = manifest.image === undefined && parser?.programSettings(manifest).command === undefined;
  const gate = await untilAllowed(schema.species, parser?.dataSettings(manifest), runsOwnCode);
  const startedAtMs = isHeld ? performance.now() : 0;
  // The worker of an image has capabilities in its sandbox, so it must load nothing of the package.
  const isImage = manifest.image !== undefined;
  if (!isImage) {
    prepareTree(opened, threadPreload);
    await linkFiles(opened, note);
  }
  if (manifest.tree !== undefined && !isImage) {
    const { fileAdviser, serviceFolders } = await import("./file_advice.ts");
    children.watchLines(fileAdviser(serviceFolders(service, opened), note));
  }
  const entry = isImage ? opened.entry : await prepare?.(opened) ?? opened.entry;
  process.argv.splice(1, Infinity, entry);
  const serving = {
    allow: manifest.allow,
    // The author of an installed package could name any application.
    realm: originIn(process.env) === undefined ? realmOf(manifest) : undefined,
    isPublic: manifest.isPublic,
    routing: manifest.routing,
    drainTimeoutMs: settings?.drainTimeoutMs,
    shedsLoad: true,
    isTraced: true,
    canary,
  };
  if (manifest.format === PROGRAM_FORMAT || isImage) {
    const { runProgram } = await import("./run_program.ts");
    return await runProgram({ ...opened, entry }, {
      claim,
      serving,
      children,
      startedAtMs,
      startLeftMs: () => startLeftMs(worker),
      givesUpEarly,
      mustListen,
      leaseEnding,
      interceptor: gate?.interceptor,
      note,
    });
  }
  fillTemplates();
  if (Object.keys(schema.methods).length === 0) {
    // Wait only briefly for the import: a program's top-level `await` may last for as long as it runs.
    const loaded = importFile(entry, { log: () => {}, name: manifest.entry });
    await answerWithin(
      loaded.then((exports) => serveDefaultExport(exports, note)).catch(fail),
      SLOW_IMPORT_MS,
      () => {},
    );
    return { service: await serve(schema, {}, claim, note, serving) };
  }
  const exports = await importFile(entry, { log: note, name: manifest.entry });
  const handlers = handlersOf(manifest.entry, exports, { ...manifest, schema });
  return { service: await serve(schema, handlers, claim, note, serving), handlers };
}

/** Keeps the values of the release's secrets out of this process's log and messages. */
async function hideOwnSecrets({ manifest }: Package, log: LogFile): Promise<void> {
  const names = process.env[SECRET_NAMES_VARIABLE]?.split(" ");
  delete process.env[SECRET_NAMES_VARIABLE];
  if (names === undefined) return;
  if (!isLent()) captureDescriptorWrites(log);
  if (manifest.image === undefined) return hideSecrets(process.env, names);
  hideSecrets((await import("../image/container/mod.ts")).takeContainerOrder().env, names);
}

/** Whether this worker runs a stranger's code. The sandbox enforces that; the worker only adapts to it. */
function isLent(): boolean {
  return originIn(process.env)?.lent !== undefined;
}

/** Opens the package of a release, and checks that it runs here. */
export async function openRelease(service: string, sha256: string): Promise<Package> {
  const installed = originIn(process.env);
  const opened = installedPackage(await openPackage(sha256), service, installed);
  const { manifest } = opened;
  assertRunsHere(manifest);
  usePackage(opened.path);
  return opened;
}

/**
 * Gives a package files of its own, unless the sandbox keeps its code from writing to them. Throws RESOURCE_EXHAUSTED
 * if they do not fit, because a running instance of another release would serve a changed file unchecked. Only the first
 * start of a package needs room.
 */
export async function protectOtherReleases(opened: Package): Promise<void> {
  if (protectsPackages(process.env[SANDBOX_VARIABLE])) return;
  try {
    await unshareFiles(opened);
  } catch (error) {
    if (!(error instanceof CellError) || error.code !== "RESOURCE_EXHAUSTED") throw error;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `starting ${opened.manifest.service}: the disk is full. No sandbox protects the files that this release shares with ` +
        "others, so it needs its own copy. Make room and try again.",
      { cause: error },
    );
  }
}

/** Makes this process call as the package's service, and lets it import "cell" and "cell:NAME". */
export function enterPackage(opened: Package, instance: string, sdk: object): void {
  const { manifest, manifest: { service }, schema } = opened;
  const installed = originIn(process.env);
  setOwnService(service, instance);
  if (manifest.stage?.name !== currentStage()) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `starting ${service}: the agent did not give it the stage of its package`,
    );
  }
  setCallerRouting(manifest.routing);
  const ownName = installed?.service ?? shortName(service, manifest);
  const schemas = new Map([...Object.entries(manifest.imports), [ownName, schema] as const]);
  installModules({
    sdk,
    schemas,
    importedNames: manifest.remoteImports,
    packageFolder: opened.path,
    exportedNames: Object.values(manifest.origins).map((origin) => origin.export),
    aliases: { ...installed?.aliases, ...manifest.openImports },
    publishes: manifest.events?.publishes,
  });
}

/**
 * Configures the runtime for a package of unbundled source files (a tree), as `cell run` does for a project. A bundled
 * package needs nothing: it is already compiled, and starts no threads.
 */
export function prepareTree({ path, manifest }: Package, threadPreload: string): void {
  if (manifest.tree === undefined) return;
  setRuntimeOptions(withPaths(manifest.tree.options, (name) => join(path, name)));
  const own = Object.keys(manifest.files).filter((name) => /(?<!\/node_modules\/.*)\.[cm]?[jt]sx?$/.test(name));
  passModulesToThreads(threadPreload, own.map((name) => join(path, name)));
}

/**
 * Adapts an installed package to this node: it gets the name that it was installed under, and is not public, because
 * only the node's owner may open it to other clusters.
 */
function installedPackage(opened: Package, name: string, origin: Origin | undefined): Package {
  if (origin === undefined) return opened;
  const { isPublic: _, ...manifest } = opened.manifest;
  return { ...opened, manifest: { ...manifest, service: name }, schema: { ...opened.schema, name } };
}
