import { ANYONE, type CellError, DRAIN_GRACE_MS } from "../../base/mod.ts";
import { type Claim, ClaimMonitor, markProcess, NUCLEUS } from "../../host/home/mod.ts";
import { type Link, type Listener, refusalLogLine } from "../../net/mod.ts";
import { createServer, type RpcServer } from "../../rpc/mod.ts";
import { TRACES_VARIABLE, TraceSampler } from "../../rpc/recording/mod.ts";
import type { Canary, SiteAdvice } from "../../rpc/routing/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { type OtlpTracer, tracerFromEnvironment } from "../../rpc/tracing/mod.ts";
import {
  assertDeliverer,
  authorizer,
  confinementRefusal,
  hiddenCallerRefusal,
  networkAcceptor,
  originOf,
  parseAccessList,
  peerRefusal,
  sandboxGate,
  strangerRefusal,
} from "../access/mod.ts";
import { chooseDirectory } from "../discovery/mod.ts";
import { DHT_SERVICE, ServiceAnnouncer } from "../federation/mod.ts";
import { type Companions, openCompanions, type ServedHandler } from "./companions.ts";
import { withoutSecrets } from "../../host/logs/mod.ts";
import { saveFinalCounters } from "./final_counters.ts";
import { listenForCalls } from "./listen_for_calls.ts";
import { logLine } from "./log_line.ts";
import { InstanceAdvertiser, localAgent, type NodeAgent } from "../network/mod.ts";
import { adviser, type ServiceRouting } from "../client/mod.ts";
import { isProxyMethod, type ProgramReport } from "../proxy_protocol/mod.ts";
import { logUncaughtErrors } from "../process/mod.ts";
import { DEV_VARIABLE, type RunSummary } from "../agent_api/mod.ts";

/** A service that this process serves. */
export interface RunningService
  extends Pick<RpcServer, "stats" | "totals" | "takeCallsByNode" | "reconnectSocketClients"> {
  readonly name: string;
  /** The instance name, such as "hello@2"; only the service's name if it was not deployed. */
  readonly instance: string;
  readonly schema: Schema;
  readonly socket: string;
  /** How many calls are being answered. */
  readonly inFlight: number;
  /** How long its calls may take to finish when it has to end. */
  readonly drainTimeoutMs: number;
  /**
   * Releases the name at once, so that a successor can start, and refuses new calls with a retryable error. Lets
   * running calls finish for at most `graceMs`, then closes. See `RpcServer.drain` for `mayGoOn`.
   *
   * @default graceMs `drainTimeoutMs`
   */
  drain(graceMs?: number, mayGoOn?: () => Promise<boolean>): Promise<void>;
  /** See `Companions.runSummary`. */
  runSummary?(): RunSummary | undefined;
  /** Resolves when the service has stopped. */
  readonly stopped: Promise<void>;
  /** Set if the service stopped by itself because callers could no longer find it. */
  readonly lost: CellError | undefined;
}

/** The options of `serve`. */
export interface ServeOptions {
  /** The services that may call: `[cell.access] allow` in `cell.toml`. @default all */
  allow?: readonly string[] | undefined;
  /** The realm whose confined code may call. @default none */
  realm?: string | undefined;
  /** The methods that sandboxed workers of this machine may call. @default all */
  forSandboxes?: ReadonlySet<string> | undefined;
  /** Whether other clusters can find the service. Clusters whose keys are in `allow` can call it. @default false */
  isPublic?: boolean | undefined;
  /** `[cell.routing]` in `cell.toml`. @default none */
  routing?: ServiceRouting | undefined;
  /** `[cell] drain_timeout` in `cell.toml`. @default 8_000 */
  drainTimeoutMs?: number | undefined;
  /**
   * Whether the service sheds load when overloaded, unless `routing` turns that off. Roles have their own limits.
   * @default false
   */
  shedsLoad?: boolean;
  /** Whether it records traces for the dashboard, and sends traces where the environment names a collector. @default false */
  isTraced?: boolean;
  /**
   * The share of calls that this instance asks callers to send it while an older release runs beside it. @default no
   * canary
   */
  canary?: Canary | undefined;
  /** The hints for the gateway, if the instance belongs to a deployed site. @default none */
  site?: SiteAdvice | undefined;
  /** The agent that certifies the instance and announces it to other nodes. @default the agent of this home */
  agent?: NodeAgent;
  /** Files without which the service cannot continue. @default none */
  needs?: readonly string[];
  /**
   * Called when callers can no longer find the service. The error's code tells what happened to its name. @default the
   * service drains
   */
  onLost?: (error: CellError) => void;
  /** Called once callers were told to go elsewhere. Calls in flight are still answered. */
  onDraining?: () => void;
  /** The hooks of the program to which the service forwards HTTP requests or TCP connections. @default none */
  program?: ProgramHooks;
}

/** The hooks through which a service controls its program. */
export interface ProgramHooks {
  /** Called before the server takes connections. */
  attach(server: RpcServer): void;
  /** Returns the error with which to refuse a call now, if any. */
  refusal(): CellError | undefined;
  report(): ProgramReport;
  /** Called when the calls have drained. The service has stopped when it resolves. */
  stop(): Promise<void>;
}

/**
 * Serves `handlers` under a claimed name until the service is drained. The claim is released then, or when the process
 * exits. Other nodes can reach the service while an agent with a network runs. Throws INVALID_ARGUMENT for an invalid
 * access list.
 */
export async function serve(
  schema: Schema,
  handlers: Record<string, ServedHandler>,
  claim: Claim,
  log: (line: string) => void,
  options: ServeOptions = {},
): Promise<RunningService> {
  const { allow, routing, shedsLoad = false, program } = options;
  const advise = adviser(routing, options);
  const authorize = authorizer(claim.name, allow);
  const list = parseAccessList(allow ?? []);
  const restrict = program
    ? () => program.refusal()
    : options.forSandboxes && sandboxGate(claim.name, options.forSandboxes);
  const who = { service: claim.name, instance: claim.instance };
  const traced = { ...who, release: claim.origin?.release, env: process.env, log };
  const tracer = options.isTraced ? await tracerFromEnvironment(traced) : undefined;
  const companions = await openCompanions(handlers, claim, log);
  const server = createServer({
    schema,
    handlers,
    ...companions && { manage: companions.manage },
    authorize: (peer) =>
      peerRefusal(claim.name, peer) ?? confinementRefusal(claim.name, options.realm, list, peer) ?? authorize?.(peer),
    restrict: (peer, method, claimed) =>
      strangerRefusal(claim.name, list, claimed) ?? hiddenCallerRefusal(claim.name, peer, claimed) ??
        restrict?.(peer, method),
    originOf,
    assertDeliverer,
    // The agent knows the secrets of all services, and a short one may be a word of its own messages.
    redact: claim.name === NUCLEUS ? undefined : withoutSecrets,
    tracer,
    sampler: options.isTraced ? new TraceSampler(process.env[TRACES_VARIABLE]) : undefined,
    shedsLoad: shedsLoad && routing?.shed !== false,
    ...(claim.name !== NUCLEUS && { advice: program ? () => withReport(advise(), program.report()) : advise }),
    instance: claim.number === undefined ? `${claim.name}-${crypto.randomUUID().slice(0, 8)}` : claim.instance,
    log: (entry) => {
      const line = logLine(entry);
      if (line !== undefined) log(line);
    },
  });
  program?.attach(server);
  const listen = (): Promise<Listener> => listenForCalls(claim, server, log);
  const listener = await listen();
  const clusters = options.isPublic ? new Set([...list.clusters, ...list.admitsAnyone ? [ANYONE] : []]) : undefined;
  const presence = presenceOf(schema, claim, networkAcceptor(server, list), log, options, clusters);
  const announcer = clusters &&
    new ServiceAnnouncer(chooseDirectory(DHT_SERVICE, "auto", who), claim.name, [...clusters], log);
  const life = new ServiceLife({
    claim,
    server,
    listen,
    listener,
    presence,
    announcer,
    tracer,
    companions,
    log,
    options,
  });
  return {
    name: claim.name,
    instance: claim.instance,
    socket: claim.socket,
    schema,
    drainTimeoutMs: options.drainTimeoutMs ?? DRAIN_GRACE_MS,
    stats: () => server.stats(),
    totals: () => server.totals(),
    takeCallsByNode: () => server.takeCallsByNode(),
    reconnectSocketClients: (why) => server.reconnectSocketClients(why),
    drain: (graceMs, mayGoOn) => life.drain(graceMs, mayGoOn),
    ...companions && { runSummary: companions.runSummary },
    stopped: life.stopped,
    get inFlight() {
      return server.stats().inFlight;
    },
    get lost() {
      return life.lost;
    },
  };
}

/** Adds a program's report to the advice. In maintenance the weight is 0, which callers of every version avoid. */
function withReport(advice: object, program: ProgramReport): object {
  return { ...advice, ...program.maintenanceMs !== undefined && { weight: 0 }, program };
}

/** Advertises the instance to other nodes. Returns undefined for the agent, which they already know as a member. */
function presenceOf(
  { species }: Schema,
  { name: service, instance, origin }: Claim,
  onLink: (link: Link) => void,
  log: (line: string) => void,
  { allow, agent = localAgent() }: ServeOptions,
  clusters: ReadonlySet<string> | undefined,
): InstanceAdvertiser | undefined {
  if (service === NUCLEUS) return undefined;
  return new InstanceAdvertiser({
    agent,
    advertisement: { service, instance, species, release: origin?.release ?? null, isRestricted: allow !== undefined },
    admitsCluster: clusters && ((clusterKey) => clusters.has(clusterKey) || clusters.has(ANYONE)),
    onLink,
    onRefused: (error) => log(refusalLogLine(error)),
  });
}

/** The components of a running service. */
interface Parts {
  readonly claim: Claim;
  readonly server: RpcServer;
  readonly listen: () => Promise<Listener>;
  readonly listener: Listener;
  readonly presence: InstanceAdvertiser | undefined;
  readonly announcer: ServiceAnnouncer | undefined;
  readonly tracer: OtlpTracer | undefined;
  readonly companions: Companions | undefined;
  readonly log: (line: string) => void;
  readonly options: ServeOptions;
}

/** Keeps a service reachable under its name, and ends it in order. */
class ServiceLife {
  readonly #stopped = Promise.withResolvers<void>();
  readonly stopped = this.#stopped.promise;
  readonly #stopLoggingErrors: () => void;
  readonly #nameWatcher: ClaimMonitor;
  /** The local listener. It is replaced if its socket file is removed. */
  #listener: Listener | undefined;
  #listening: Promise<void> = Promise.resolve();
  lost: CellError | undefined;
  #draining: Promise<void> | undefined;

  constructor(private readonly parts: Parts) {
    const { claim, listener, log, options: { needs = [], onLost } } = parts;
    this.#stopLoggingErrors = logUncaughtErrors(log);
    this.#listener = listener;
    this.#nameWatcher = new ClaimMonitor({
      claim,
      needs,
      listen: () => this.#listenAgain(),
      onLost: onLost ?? ((error) => this.#lose(error)),
      log,
    });
  }

  drain(
    graceMs = this.parts.options.drainTimeoutMs ?? DRAIN_GRACE_MS,
    mayGoOn?: () => Promise<boolean>,
  ): Promise<void> {
    return this.#draining ??= this.#stop(graceMs, mayGoOn);
  }

  #listenAgain(): Promise<void> {
    return this.#listening = (async () => {
      // Close the old socket first, since the new file may get the same inode number.
      await this.#listener?.close();
      this.#listener = undefined;
      this.#listener = await this.parts.listen();
    })();
  }

  #lose(error: CellError): void {
    this.lost = error;
    this.parts.log(`error: ${error.message}; it finishes its calls and ends`);
    void this.drain();
  }

  async #stop(graceMs: number, mayGoOn?: () => Promise<boolean>): Promise<void> {
    this.#nameWatcher.close();
    // Stop advertising first, then stop accepting.
    this.parts.announcer?.close();
    await this.parts.presence?.close();
    await this.#listening.catch(() => {});
    await this.#listener?.close();
    const unmark = markProcess(this.parts.claim.instance);
    this.parts.claim.release();
    const drained = this.parts.server.drain(graceMs, mayGoOn);
    this.parts.options.onDraining?.();
    // Under `cell dev`, end streaming calls at once, or an endless one would delay the restart after each edit. Proxied
    // HTTP requests may still finish.
    if (DEV_VARIABLE in process.env) this.parts.server.endStreams((method) => !isProxyMethod(method));
    await (this.parts.companions?.stop(drained, graceMs) ?? drained);
    saveFinalCounters(this.parts.claim, this.parts.server);
    await this.parts.tracer?.close();
    await this.parts.options.program?.stop();
    unmark();
    this.#stopLoggingErrors();
    this.#stopped.resolve();
  }
}
