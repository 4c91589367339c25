import { join } from "node:path";
import { answerWithin, CellError, holdsWithin, MS, plainVariables, SECOND, toCellError } from "../../base/mod.ts";
import type { TreeWatcher } from "../../host/sys/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import { type Exports, SLOW_IMPORT_MS } from "../loader/mod.ts";
import { programEvents, type ProgramSettings, takesPeers } from "../proxy_protocol/mod.ts";
import type { HttpSettings } from "../http_settings/mod.ts";
import { type ChildOptions, ChildProgram } from "./child_program.ts";
import { withPlaceholders } from "./command_line.ts";
import { lockDataFolder } from "./data_lock.ts";
import { scheduledProgram } from "./scheduled_program.ts";
import { awaitHealth, BROKEN_AFTER_MS, type HealthCheck, StartErrors } from "./health_checks.ts";
import { ProgramPort } from "./program_port.ts";
import type { Sidecar } from "./sidecar.ts";
import { openTunnels, type TunnelsOptions } from "./used_services.ts";
import { fillTemplates } from "../process/mod.ts";
import type { SiteGuard } from "../http/mod.ts";
import type { OwnPorts } from "./shared_network.ts";

/** A program without a port counts as ready after running for this long. */
const SETTLE_MS = 1 * SECOND;
/** How long to wait after loading an entry to see whether it opens an optional server. */
const LISTEN_MS_MAX = 100 * MS;

/** The TypeScript entry of a service. */
export interface ProgramEntry {
  load(): Promise<Exports>;
  /** Creates the RPC handlers for the entry's typed methods. Undefined if the entry has no methods. */
  readonly handlersOf: ((exports: Exports) => Record<string, Handler>) | undefined;
}

/** The options of `startProgram`. */
export interface ProgramOptions extends TunnelsOptions, Pick<ChildOptions, "interceptor" | "failureAdvice"> {
  readonly settings: ProgramSettings;
  /** The TypeScript entry; undefined for a foreign program and for a static site. */
  readonly entry: ProgramEntry | undefined;
  /** Where the command and the static files are found. */
  readonly filesFolder: string;
  /** See `HttpOptions.assetFolder`. */
  readonly assetFolder?: string | undefined;
  readonly workingFolder: string;
  /** Creates the service's data folder and returns its path, which replaces the placeholder `{data}`. */
  dataFolder(): string;
  /** The folder that no second process of a database may use; undefined for other services. */
  readonly exclusiveFolder: string | undefined;
  /** Aborts shortly before this process is killed. The program then gets its `stop_signal`, whatever calls are open. */
  readonly lastChance?: AbortSignal;
  readonly startTimeoutMs: number;
  /** Aborts when the start is out of time. */
  readonly startDeadline: AbortSignal;
  /** Whether a broken start (see `StartErrors`) is given up before `startDeadline`. @default false */
  readonly givesUpEarly?: boolean;
  /** Returns the watcher that kills this process's descendants when this process ends. */
  watcher(): TreeWatcher;
  /** Logs what the children have printed so far. */
  flushOutput(): void;
}

/** The RPC handlers that forward HTTP requests or TCP connections to a program, and the program's health check. */
interface Front {
  readonly handlers: Record<string, Handler>;
  readonly check?: HealthCheck;
  /** Replaces `check` once the program is ready. */
  readonly laterCheck?: HealthCheck;
  /** Whether any HTTP request is still waiting for the headers of the program's response. */
  readonly isAwaited?: () => boolean;
  /** Whether the handlers forward to the program's port. */
  readonly usesPort?: boolean;
  close?(): void;
}

/** A program that is ready. */
export interface StartedProgram extends Front {
  readonly child: ChildProgram | undefined;
  readonly sidecars?: readonly Sidecar[];
  /** See `ScheduledProgram.currentRun`. */
  readonly currentRun?: () => ChildProgram | undefined;
  readonly port: ProgramPort | undefined;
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
  if (container === undefined) fillTemplates();
  const isServer = http !== undefined || isTcp;
  const portAt = (fixed?: number): ProgramPort => new ProgramPort(tree, command !== undefined, container, fixed);
  const port = isServer || command !== undefined ? portAt() : undefined;
  const targets = ports && new (await import("./port_targets.ts")).PortTargets(ports, portAt);
  const checked = isServer ? port : targets?.fixed[0] ?? port;
  if (port !== undefined && (container === undefined || (isServer && image?.hasPortVariables !== false))) {
    Object.assign(container?.addresses ?? process.env, { HOST: port.listenHost, PORT: String(port.port) });
  }
  const childOptions = command &&
    { ...options, command: commandOf(command, port!, options), stopSignal, watcher, tree };
  const schedule = programEvents(options.settings)?.handles["run"];
  if (childOptions && schedule) {
    const scheduled = scheduledProgram(childOptions, schedule, options.flushOutput, log);
    options.lastChance?.addEventListener("abort", () => scheduled.currentRun()?.askToStop());
    return { ...scheduled, child: undefined, port: undefined };
  }
  const child = childOptions && new ChildProgram(childOptions);
  options.lastChance?.addEventListener("abort", () => child?.askToStop());
  const loaded = entry?.load();
  const exports = loaded && await (entry!.handlersOf ? loaded : untilLoadedOrListening(loaded, checked));
  const typed = entry?.handlersOf?.(exports!);
  const front = await frontOf(exports, checked, options, log);
  const errors = new StartErrors();
  const ready = untilReady(front, child, checked, errors, options);
  const [sidecars] = await Promise.all([startSidecars(ready, childOptions, options, log), ready])
    .finally(() => options.flushOutput());
  for (const mistake of await targets?.mistakes() ?? []) log(`warn: a public port leads nowhere: ${mistake}`);
  const own = { container, main: isServer ? port : undefined, targets };
  return {
    ...front,
    ...front.laterCheck && { check: front.laterCheck },
    sidecars,
    hadCleanStart: !errors.hasAny,
    handlers: {
      ...protect({ ...typed, ...front.handlers }),
      ...targets?.handlers(front.usesPort ? port : undefined),
      ...await handlersOfFurtherPorts(service, options.settings, own),
    },
    child,
    port: child || front.usesPort ? checked : undefined,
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

/** Returns `[cell] command` with its placeholders replaced, and behind the entrypoint of an image. */
function commandOf(written: readonly string[], port: ProgramPort, { container, dataFolder }: ProgramOptions): string[] {
  // An image does not see the data folder.
  const data = container === undefined ? dataFolder : () => "{data}";
  const words = withPlaceholders(written, { host: () => port.listenHost, port: () => String(port.port), data });
  return container?.withEntrypoint(words) ?? words;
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
    return {
      handlers: isTcp ? tcpHandlers(port!.port, port!.host) : {},
      check,
      laterCheck: unnoticedCheck(port!, check),
      usesPort: true,
    };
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

async function untilReady(
  { check, usesPort }: Front,
  child: ChildProgram | undefined,
  port: ProgramPort | undefined,
  errors: StartErrors,
  { startDeadline, startTimeoutMs, givesUpEarly, container, interceptor, failureAdvice, flushOutput }: ProgramOptions,
): Promise<void> {
  const ended = new AbortController();
  void child?.ended.then((how) => ended.abort(how));
  const broken = new AbortController();
  const onStatus = (status: number | undefined): void => {
    if (errors.record(status, performance.now()) && givesUpEarly) broken.abort();
  };
  const givenUp = AbortSignal.any([ended.signal, broken.signal, startDeadline]);
  const problem = check && await awaitHealth((signal) => check(signal, onStatus), givenUp);
  if (check === undefined && child !== undefined) await holdsWithin(SETTLE_MS, () => givenUp.aborted);
  if (problem === undefined && interceptor !== undefined) {
    // A recovery that outlasts the start does not fail it, because the next start would have to begin again.
    await holdsWithin(Infinity, () => givenUp.aborted || !interceptor.isRecovering());
  }
  const failure = (message: string): CellError => {
    // The advice depends on the output.
    flushOutput();
    return new CellError("FAILED_PRECONDITION", message + (container?.advice ?? "") + (failureAdvice?.() ?? ""));
  };
  if (usesPort && port!.isTaken()) {
    throw failure(
      `a process that it has not started listens at its port ${port!.port}. Start it again. ` +
        "If the command has a daemon listen for it, as docker does, run the server itself",
    );
  }
  if (ended.signal.aborted) throw failure(`${ended.signal.reason}${child!.advice}`);
  if (problem === undefined) return;
  if (broken.signal.aborted) {
    throw failure(
      `its health check fails: ${problem} for ${BROKEN_AFTER_MS / SECOND} s, while visitors waited. ` +
        "Correct the program, or the path in [cell.http] health. If it only needs longer, set start_timeout",
    );
  }
  const why = (usesPort ? port!.mistake() : undefined) ?? `its health check fails: ${problem}`;
  throw failure(`not ready within ${startTimeoutMs / SECOND} s (start_timeout): ${why}`);
}
