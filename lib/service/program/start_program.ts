import { join } from "node:path";
import { answerWithin, CellError, MS, ownAddress, plainVariables, SECOND, toCellError } from "../../base/mod.ts";
import type { ProcessTree } from "../../host/sys/mod.ts";
import type { Launch } from "../../host/sandbox/mod.ts";
import { type Exports, SLOW_IMPORT_MS } from "../loader/mod.ts";
import { CHANGED_SECRETS_FILE, programEvents, type ProgramSettings, takesPeers } from "../proxy_protocol/mod.ts";
import type { HttpSettings } from "../http_settings/mod.ts";
import { type ChildOptions, ChildProgram } from "./child_program.ts";
import { findProgram, localLaunch, withPlaceholders } from "./command_line.ts";
import { lockDataFolder } from "./data_lock.ts";
import { scheduledProgram } from "./scheduled_program.ts";
import { type HealthCheck, StartErrors } from "./health_checks.ts";
import { ProgramPort } from "./program_port.ts";
import type { Front, ProgramOptions } from "./program_options.ts";
import { isPortOpen, listeningPort, SETTLE_MS, untilReady } from "./readiness.ts";
import type { Sidecar } from "./sidecar.ts";
import { openTunnels } from "./used_services.ts";
import { fillTemplates } from "../process/mod.ts";
import type { SiteGuard } from "../http/mod.ts";
import type { OwnPorts } from "./shared_network.ts";
import { PROVEN_VARIABLE } from "../agent_api/mod.ts";

/** How long to wait after loading an entry to see whether it opens an optional server. */
const LISTEN_MS_MAX = 100 * MS;
/** How long a restart waits for the health command of a release that has passed it before. */
const PROVEN_WAIT_MS_MAX = 30 * SECOND;
/** How long a start tries `ProgramOptions.afterStart`. */
const AFTER_START_MS_MAX = 10 * SECOND;

/** A program that is ready. */
export interface StartedProgram extends Front {
  readonly child: ChildProgram | undefined;
  readonly sidecars?: readonly Sidecar[];
  /** See `ScheduledProgram.currentRun`. */
  readonly currentRun?: () => ChildProgram | undefined;
  readonly port: ProgramPort | undefined;
  /** See `ProgramReport.servesPeers`. */
  readonly traffic?: OwnPorts["traffic"];
  /** See `ProgramReport`. @default true */
  readonly hadCleanStart?: boolean;
}

/** Starts the child or loads the entry, and resolves when it is ready. Throws FAILED_PRECONDITION with the reason otherwise. */
export async function startProgram(
  service: string,
  options: ProgramOptions,
  log: (line: string) => void,
): Promise<StartedProgram> {
  const { settings: { command, stopSignal, http, isTcp, ports, image }, entry, container } = options;
  const protect = await protectionOf(options, log);
  if (command === undefined && entry === undefined) {
    if (ports) {
      throw new CellError("FAILED_PRECONDITION", "[cell.ports] needs a program, and this service has only files");
    }
    const { handlers } = await httpFront(undefined, http!, options, log);
    return { handlers: protect(handlers), child: undefined, port: undefined };
  }
  if (options.exclusiveFolder !== undefined) await lockDataFolder(options.exclusiveFolder, options.startDeadline, log);
  const watcher = options.watcher();
  const tree = watcher.addTree();
  await openTunnels(service, options.settings, tree, options, log);
  const isServer = http !== undefined || isTcp;
  const portAt = (fixed?: number): ProgramPort => new ProgramPort(tree, command !== undefined, container, fixed);
  let port = isServer || command !== undefined ? portAt() : undefined;
  if (container === undefined) fillTemplates(ownAddress(port?.listenHost, port?.port));
  const targets = ports && new (await import("./port_targets.ts")).PortTargets(ports, portAt);
  if (options.hasVisitors) targets?.checkVisitorAddress(log);
  const checked = (): ProgramPort | undefined => isServer ? port : targets?.fixed[0] ?? port;
  if (port !== undefined && (container === undefined || (isServer && image?.hasPortVariables !== false))) {
    Object.assign(container?.addresses ?? process.env, { HOST: port.listenHost, PORT: String(port.port) });
  }
  const words = command && filledCommand(command, port!, options);
  const childOptions = words &&
    { ...options, command: container?.withEntrypoint(words) ?? words, stopSignal, watcher, tree };
  const schedule = programEvents(options.settings)?.handles["run"];
  if (childOptions && schedule) {
    const scheduled = scheduledProgram(childOptions, schedule, options.flushOutput, log);
    options.lastChance?.addEventListener("abort", () => scheduled.currentRun()?.askToStop());
    return { ...scheduled, child: undefined, port: undefined };
  }
  const child = childOptions && new ChildProgram(childOptions);
  options.lastChance?.addEventListener("abort", () => child?.askToStop());
  const loaded = entry?.load();
  const exports = loaded && await (entry!.handlersOf ? loaded : untilLoadedOrListening(loaded, checked()));
  const typed = entry?.handlersOf?.(exports!);
  const errors = new StartErrors();
  const becomeReady = async (): Promise<Front> => {
    if (isPortOpen(options.settings)) {
      container!.foundPort = await listeningPort(child!, tree, options, log);
      port = portAt();
    }
    const ofPort = options.mustListen && checked() === port && !isServer
      ? await listenerFront(tree)
      : await frontOf(exports, checked(), options, log);
    const front = await withHealthCommand(await withAfterStart(ofPort, options), port, options);
    await untilReady(front, child, checked(), errors, options);
    return front;
  };
  const ready = becomeReady();
  const [sidecars, front] = await Promise.all([startSidecars(ready.then(() => {}), childOptions, options, log), ready])
    .finally(() => options.flushOutput());
  for (const mistake of await targets?.mistakes() ?? []) log(`warn: a public port leads nowhere: ${mistake}`);
  const traffic = { servesPeers: options.mustListen === true };
  const main = isServer ? port : undefined;
  const own = { traffic, container, main, targets, tree, startTimeoutMs: options.startTimeoutMs };
  return {
    ...front,
    ...front.laterCheck && { check: front.laterCheck },
    sidecars,
    traffic,
    hadCleanStart: !errors.hasAny,
    handlers: {
      ...protect({ ...typed, ...front.handlers }),
      ...targets?.handlers(front.usesPort ? port : undefined),
      ...await handlersOfFurtherPorts(service, options.settings, own),
    },
    child,
    port: child || front.usesPort ? checked() : undefined,
  };
}

/** The front of an image that has to open some port during its start. Later it may close it. */
async function listenerFront(tree: ProcessTree): Promise<Front> {
  const { openPorts } = await import("./find_port.ts");
  const problem = "it listens at no port of 0.0.0.0, although other services connect to the running release. " +
    "If that is intended, stop the service before the deploy";
  const check = (): Promise<string | undefined> => Promise.resolve(openPorts(tree).length > 0 ? undefined : problem);
  return { handlers: {}, check, laterCheck: () => Promise.resolve(undefined) };
}

/** Adds `ProgramOptions.afterStart` to the check of a front's start. */
async function withAfterStart(front: Front, { afterStart: command, container }: ProgramOptions): Promise<Front> {
  if (command === undefined) return front;
  const { HealthCommand } = await import("./health_command.ts");
  const settings = { command, intervalMs: Infinity, timeoutMs: AFTER_START_MS_MAX, retries: 1, isAwaited: true };
  const { duringStart } = new HealthCommand(
    settings,
    () => container!.joined().launch(command, {}),
    AFTER_START_MS_MAX,
  );
  const { check, laterCheck = check } = front;
  return {
    ...front,
    check: async (signal, onStatus) => await check?.(signal, onStatus) ?? await duringStart(signal),
    laterCheck: async (signal, onStatus) => await laterCheck?.(signal, onStatus),
  };
}

/** Adds `[cell.health] command` to the checks of a front. The program is ready when both pass. */
async function withHealthCommand(front: Front, port: ProgramPort | undefined, options: ProgramOptions): Promise<Front> {
  const { settings: { health }, container, filesFolder, workingFolder } = options;
  if (health === undefined) return front;
  const { HealthCommand } = await import("./health_command.ts");
  const [word = "", ...args] = filledCommand(health.command, port!, options);
  const launch = (): Launch =>
    container?.joined().launch(container.withSourced(CHANGED_SECRETS_FILE, [word, ...args]), {}) ??
      localLaunch([findProgram(word, filesFolder), ...args], filesFolder, workingFolder, {});
  // A check with an outdated password must not keep a database down after a reboot.
  const patienceMs = process.env[PROVEN_VARIABLE] ? Math.min(PROVEN_WAIT_MS_MAX, options.startTimeoutMs / 2) : Infinity;
  const healthCommand = new HealthCommand(health, launch, patienceMs);
  const { check, laterCheck = check } = front;
  return {
    ...front,
    healthCommand,
    check: async (signal, onStatus) => await check?.(signal, onStatus) ?? await healthCommand.duringStart(signal),
    laterCheck: async (signal, onStatus) => await laterCheck?.(signal, onStatus) ?? healthCommand.problem,
  };
}

/** Returns the handler of the ports that other services reach by their numbers, if the service has such ports. */
async function handlersOfFurtherPorts(
  service: string,
  settings: ProgramSettings,
  own: OwnPorts,
): Promise<Front["handlers"]> {
  if (takesPeers(settings)) return (await import("./shared_network.ts")).peerHandlers(service, settings, own);
  const exposed = settings.image?.expose;
  return exposed ? (await import("../tcp/mod.ts")).exposedHandlers(exposed, own.container!.host) : {};
}

/** See `startWithSidecars`. A service without sidecars does not load their code. */
async function startSidecars(
  ready: Promise<void>,
  ofProgram: ChildOptions | undefined,
  { settings, lastChance }: ProgramOptions,
  log: (line: string) => void,
): Promise<Sidecar[]> {
  const written = settings.image?.sidecars;
  if (written === undefined) return [];
  const { startWithSidecars } = await import("./sidecar.ts");
  return await startWithSidecars(ready, { written, ofProgram: ofProgram!, settleMs: SETTLE_MS, lastChance, log });
}

/** Returns the function that puts the site's guards before handlers. It reads the secret before the entry can change it. */
async function protectionOf(
  { settings: { http }, container }: ProgramOptions,
  log: (line: string) => void,
): Promise<(handlers: Front["handlers"]) => Front["handlers"]> {
  const { allowFrom, password: name } = http ?? {};
  const guards: SiteGuard[] = [];
  // The address comes first, so that an outsider cannot guess passwords.
  if (allowFrom !== undefined) guards.push(new (await import("../http/address_guard.ts")).AddressGuard(allowFrom, log));
  if (name !== undefined) {
    const { PasswordGuard } = await import("../http/password_guard.ts");
    const variables = container?.secrets ?? plainVariables({ [name]: process.env[name] ?? "" });
    guards.push(new PasswordGuard(name, variables[name], log));
  }
  if (guards.length === 0) return (handlers) => handlers;
  const { guarded } = await import("../http/site_guard.ts");
  return (handlers) => guarded(handlers, guards);
}

/** Returns a command with its placeholders replaced. */
function filledCommand(
  written: readonly string[],
  port: ProgramPort,
  { container, dataFolder }: ProgramOptions,
): string[] {
  // An image does not see the data folder.
  const data = container === undefined ? dataFolder : () => "{data}";
  return withPlaceholders(written, { host: () => port.listenHost, port: () => String(port.port), data });
}

/**
 * Waits until an entry has loaded or listens. An entry without methods may await forever at its top level, and then has
 * no exports.
 */
async function untilLoadedOrListening(loaded: Promise<Exports>, port: ProgramPort | undefined): Promise<Exports> {
  // Stop waiting for the module. If it fails later, that is an unhandled rejection like any other in user code.
  const forget = (): Exports => (void loaded.then(() => {}), {});
  if (port === undefined) return await answerWithin(loaded, SLOW_IMPORT_MS, forget);
  for (;;) {
    const exports = await answerWithin(loaded, SETTLE_MS);
    if (exports !== undefined) return exports;
    if (await tcpProblem(port) === undefined) return forget();
  }
}

async function frontOf(
  exports: Exports | undefined,
  port: ProgramPort | undefined,
  options: ProgramOptions,
  log: (line: string) => void,
): Promise<Front> {
  const { settings: { http, isTcp, ports }, entry } = options;
  if (isTcp || (ports !== undefined && http === undefined)) {
    const { tcpHandlers } = await import("../tcp/mod.ts");
    const { unnoticedCheck } = await import("./unnoticed_check.ts");
    const check: HealthCheck = (signal) => tcpProblem(port!, signal);
    const handlers = isTcp ? tcpHandlers(port!.port, port!.host) : {};
    return { handlers, check, laterCheck: unnoticedCheck(port!, check), usesPort: true };
  }
  if (http === undefined) return { handlers: {} };
  const exported = exports?.["default"];
  if ((await import("../http/mod.ts")).isFetchExport(exported)) {
    return await httpFront({ exported }, http, options, log);
  }
  const mayLackServer = entry?.handlersOf !== undefined && http.health === undefined &&
    (http.methods ?? http.static) !== undefined;
  if (mayLackServer && await Bun.sleep(LISTEN_MS_MAX).then(() => tcpProblem(port!)) !== undefined) {
    return { handlers: (await httpFront(undefined, http, options, log)).handlers };
  }
  return { ...await httpFront(port!, http, options, log), usesPort: true };
}

async function httpFront(
  source: ProgramPort | { exported: object } | undefined,
  settings: HttpSettings,
  { filesFolder, assetFolder }: ProgramOptions,
  log: (line: string) => void,
): Promise<Front> {
  const { serveHttp } = await import("../http/mod.ts");
  const staticFolder = settings.static === undefined ? undefined : join(filesFolder, settings.static);
  return serveHttp({ source, settings, staticFolder, assetFolder, log });
}

async function tcpProblem({ host, port }: ProgramPort, signal?: AbortSignal): Promise<string | undefined> {
  const { connectToPort } = await import("../tcp/mod.ts");
  // Read any greeting that the server sends, because closing with unread bytes would reset the connection.
  return await connectToPort(port, signal, host).then(
    (socket) => void socket.resume().end().setTimeout(SETTLE_MS, () => socket.destroy()),
    (error) => toCellError(error).message,
  );
}
