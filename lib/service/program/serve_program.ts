import { CellError, DRAIN_GRACE_MS, programStopMs, SECOND } from "../../base/mod.ts";
import { type Claim, NETWORK_VARIABLE } from "../../host/home/mod.ts";
import { type Handler, notStarted, type RpcServer } from "../../rpc/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { OUT_MS_MAX, type ProgramReport } from "../proxy_protocol/mod.ts";
import { type ProgramHooks, type RunningService, serve, type ServeOptions } from "../server/mod.ts";
import { HealthState, type Reprieve, type UsedServiceFault } from "./health_checks.ts";
import type { ProgramOptions } from "./program_options.ts";
import { type StartedProgram, startProgram } from "./start_program.ts";
import { absentUsedService } from "./used_services.ts";

/** After the program has exited, its calls get this long to forward the responses that it has already sent. */
const ENDED_DRAIN_MS = 1 * SECOND;
/** How long the list of a program's non-loopback listeners is cached, since the kernel's socket table may be long. */
const EXPOSURE_KEPT_MS = 10 * SECOND;
/** The status with which a site says that it is in maintenance. */
const SERVICE_UNAVAILABLE = 503;

/** A running service whose worker also runs an external program. */
export interface ServedProgram {
  /** The running service, which stops only after the program has. If the program fails, this process exits instead. */
  readonly service: RunningService;
  /** The handlers of the typed methods and the proxy methods. */
  readonly handlers: Record<string, Handler>;
  /** The port at which the program listens, if the proxy methods lead to one. */
  readonly port: number | undefined;
}

/**
 * Starts the program, then serves like `serve`. `schema` includes the proxy methods. Throws if the program does not
 * become ready.
 */
export async function serveProgram(
  schema: Schema,
  claim: Claim,
  log: (line: string) => void,
  serving: ServeOptions,
  options: ProgramOptions,
): Promise<ServedProgram> {
  const started = await startProgram(claim.name, options, log);
  options.container?.markReady();
  const monitor = new ProgramMonitor(claim, started, options, serving, log);
  const service = await serve(schema, started.handlers, claim, log, { ...serving, program: monitor });
  monitor.watch(service);
  if (started.child !== undefined) options.container?.share();
  return { service, handlers: started.handlers, port: started.usesPort ? started.port?.port : undefined };
}

/** Follows the health of a program that serves, and stops it. */
class ProgramMonitor implements ProgramHooks {
  readonly #health = new HealthState();
  readonly #stopping = new AbortController();
  #server!: RpcServer;
  #failure: string | undefined;
  #absentService: string | undefined;
  #reprieve: Reprieve | undefined;
  #exposure = { addresses: [] as string[], atMs: -Infinity };

  constructor(
    private readonly claim: Claim,
    private readonly started: StartedProgram,
    private readonly options: ProgramOptions,
    private readonly serving: ServeOptions,
    private readonly log: (line: string) => void,
  ) {}

  attach(server: RpcServer): void {
    this.#server = server;
  }

  watch(service: RunningService): void {
    const fail = (why: string, graceMs?: number): void => {
      if (this.#server.draining) return;
      this.#failure ??= why;
      void service.drain(graceMs);
    };
    void this.started.child?.ended.then((how) => fail(how, ENDED_DRAIN_MS));
    this.started.healthCommand?.follow(this.#stopping.signal);
    void this.#followHealth(fail);
  }

  refusal(): CellError | undefined {
    // In maintenance it answers the callers that have found no other instance, so that visitors see its own page.
    if (this.#health.problem === undefined || this.#health.maintenanceSinceMs !== undefined) return undefined;
    return notStarted(
      new CellError("UNAVAILABLE", `${this.claim.instance} fails its health check`, { retryable: true }),
    );
  }

  report(): ProgramReport {
    const nowMs = performance.now();
    // Skip the check in a network namespace, whose ports cannot be reached from outside.
    if (nowMs - this.#exposure.atMs >= EXPOSURE_KEPT_MS && process.env[NETWORK_VARIABLE] === undefined) {
      this.#exposure = { addresses: this.started.port?.exposed() ?? [], atMs: nowMs };
    }
    const { problem, maintenanceSinceMs } = this.#health;
    const { hadCleanStart = true } = this.started;
    const port = this.options.container?.port;
    const otherPorts = this.options.settings.image?.expose;
    const sidecars = this.started.sidecars?.flatMap((sidecar) => sidecar.report() ?? []) ?? [];
    return {
      exposed: this.#exposure.addresses,
      hadCleanStart,
      ...this.started.traffic?.servesPeers && { servesPeers: true },
      ...problem !== undefined && { problem },
      ...maintenanceSinceMs !== undefined && { maintenanceMs: Math.round(nowMs - maintenanceSinceMs) },
      ...port && { port },
      ...otherPorts && { otherPorts },
      ...sidecars.length > 0 && { sidecars },
    };
  }

  async stop(): Promise<void> {
    const { currentRun, child = currentRun?.(), sidecars = [], close } = this.started;
    const { stopSignal } = this.options.settings;
    const timeoutMs = programStopMs(this.serving.drainTimeoutMs ?? DRAIN_GRACE_MS);
    const code = child?.failureCode ?? 1;
    close?.();
    this.#stopping.abort();
    const endsAtMs = performance.now() + timeoutMs;
    // The program's `stop` comes last, because it kills all processes that are left.
    child?.askToStop();
    await Promise.all(sidecars.map((sidecar) => sidecar.stop(timeoutMs)));
    const hasEnded = await child?.stop(Math.max(0, endsAtMs - performance.now()));
    this.options.flushOutput();
    if (hasEnded === false) {
      this.log(`warn: the program was killed, because it still ran ${timeoutMs / SECOND} s after ${stopSignal}`);
    }
    if (this.#failure === undefined) return;
    this.log(`error: ${this.#failure}${this.options.failureAdvice?.() ?? ""}`);
    process.exit(code);
  }

  async #usedServiceFault(): Promise<UsedServiceFault | undefined> {
    const absent = await absentUsedService(this.claim.name, this.options.settings.uses);
    if (absent !== undefined && absent.name !== this.#absentService) {
      this.log(`it is not restarted yet, because it uses ${absent.name}, which is unavailable`);
    }
    this.#absentService = absent?.name;
    return absent?.fault;
  }

  async #reprieveOf(status: number | undefined, problem: string): Promise<Reprieve | undefined> {
    if (status === SERVICE_UNAVAILABLE && this.options.settings.http?.health === undefined) return "maintenance";
    // Docker restarts no container for its check either.
    if (problem === this.started.healthCommand?.problem) return "maintenance";
    const { isSparedByTask } = await import("./spared_by_task.ts");
    return isSparedByTask(this.claim) ? "exec" : undefined;
  }

  async #followHealth(fail: (why: string) => void): Promise<void> {
    const { check, isAwaited } = this.started;
    const isOver = (): boolean => this.#server.draining;
    const usedServiceFault = (): Promise<UsedServiceFault | undefined> => this.#usedServiceFault();
    const reprieveOf = async (status: number | undefined, problem: string): Promise<Reprieve | undefined> =>
      this.#reprieve = await this.#reprieveOf(status, problem);
    let wasInMaintenance = false;
    while (check !== undefined && !isOver()) {
      const change = await this.#health.next(check, { isOver, isAwaited, usedServiceFault, reprieveOf });
      const { problem, maintenanceSinceMs } = this.#health;
      const isInMaintenance = maintenanceSinceMs !== undefined;
      if (isInMaintenance && !wasInMaintenance) {
        this.log(`warn: it is not restarted, and gets calls only if no other instance can: ${problem}`);
      }
      if (change === "out" && !isInMaintenance) {
        this.log(`warn: it gets no calls, because its health check fails: ${problem}`);
        if (this.#reprieve === "exec") this.log("it is not restarted while cell exec runs, for up to an hour");
      }
      if (change === "back") this.log("its health check passes again");
      if (change === "given up") {
        return fail(`its health check has failed for at least ${OUT_MS_MAX / SECOND} s: ${problem}`);
      }
      if (problem === undefined) this.#absentService = undefined;
      // Callers learn of maintenance, and of its end, when they connect.
      if (isInMaintenance !== wasInMaintenance || this.refusal() !== undefined) {
        const news = problem === undefined ? "passes its health check again" : "fails its health check";
        this.#server.dismissClients(`${this.claim.instance} ${news}`);
      }
      wasInMaintenance = isInMaintenance;
    }
  }
}
