import { type CellError, compareText, counted, toCellError } from "../../base/mod.ts";
import { home, initHome, type NodeSettings, restrictSecretFiles, stateFile } from "../../host/home/mod.ts";
import type { NodeStatus } from "../../service/agent_api/mod.ts";
import type { RoleHost } from "../../service/role/mod.ts";
import type { AgentProcess } from "../api/mod.ts";
import { assertRestoreFinished, recoverRestore } from "../../backup/home/mod.ts";
import { assertNetworkStarts } from "../health/mod.ts";
import { watchDisks } from "../hung_disks/mod.ts";
import { evictStaleAgents } from "../process/mod.ts";
import { migrateHome } from "../../migration/mod.ts";
import { StateStore } from "../../state/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { reasonToKeepData } from "../orchestration/mod.ts";
import type { AgentOptions } from "./agent_options.ts";
import { AgentParts } from "./agent_parts.ts";
import { assertAtHome, checkBinary, executeAgain } from "./binary_upgrade.ts";
import { Lifecycle } from "./lifecycle.ts";
import { phasesOf } from "./phases.ts";

/** The delay before `exec`, so that the reply to the upgrade request is sent first. */
const EXECUTE_DELAY_MS = 50;

/** The node's agent: keeps what was deployed running. */
export class Agent implements AgentProcess {
  readonly parts: AgentParts;
  readonly #lifecycle: Lifecycle;
  readonly #startedAt = new Date();
  readonly #startedAtMs = performance.now();
  readonly #stopped = Promise.withResolvers<void>();

  /**
   * Opens the home, and returns an agent that has adopted the running workers. A start that fails closes the state
   * again, and leaves the workers running.
   */
  static async start(options: AgentOptions, host: RoleHost): Promise<Agent> {
    const { log } = options;
    await evictStaleAgents(home());
    const settled = recoverRestore();
    if (settled !== undefined) log(`a restore of this home had been interrupted: it is ${settled.outcome}`);
    assertRestoreFinished();
    await watchDisks(options);
    const settings = initHome();
    await migrateHome(home(), (line) => log(`warn: ${line}`));
    using cleanup = new DisposableStack();
    const store = cleanup.adopt(StateStore.open(stateFile()), (opened) => opened.close());
    for (const path of restrictSecretFiles()) {
      log(`warn: other users could read ${path}, now closed: renew its secrets if one may have`);
    }
    const agent = new Agent(options, host, settings, store);
    // From here on, the lifecycle closes the store.
    cleanup.move();
    await agent.#lifecycle.open();
    return agent;
  }

  private constructor(
    private readonly options: AgentOptions,
    private readonly host: RoleHost,
    private readonly settings: NodeSettings,
    store: StateStore,
  ) {
    const rolesRenewed = (): Promise<void> => this.#lifecycle.settled();
    this.parts = new AgentParts({ ...options, agent: this, claim: host.claim, settings, store, rolesRenewed });
    this.#lifecycle = new Lifecycle(phasesOf(this.parts));
  }

  get heartbeatMs(): number {
    return this.settings.heartbeatMs;
  }

  /** Called once workers can register. Starts the missing instances, and then the network. */
  serving(): void {
    this.#lifecycle.start();
    this.options.log(
      `nucleus is up: node ${this.settings.id}, pid ${process.pid}, version ${this.options.version}, ` +
        `${counted(this.parts.services.supervisor.deployed.size, "service")}, home ${home()}`,
    );
  }

  /**
   * See `Role.stop`. The workers keep running if this agent never began to serve, or if another agent has taken over,
   * which adopts them as after a crash.
   */
  async stop(lost?: CellError): Promise<void> {
    const { log } = this.options;
    if (!this.#lifecycle.hasStarted) return await this.#lifecycle.end("stop");
    if (lost?.code === "ALREADY_EXISTS") {
      log(`error: ${lost.message}. This agent ends and leaves the services to that one`);
      return await this.#lifecycle.end("giveWay");
    }
    log(`${lost === undefined ? "" : `error: ${lost.message}. `}nucleus is going down: services drain`);
    try {
      await this.#lifecycle.end("stop");
    } finally {
      this.#stopped.resolve();
    }
    log("nucleus is down");
  }

  /** Ends the agent and all workers; resolves when the workers have ended. */
  async shutdown(): Promise<void> {
    this.host.end();
    await this.#stopped.promise;
  }

  /** Checks the binary and re-executes it. Resolves before the `exec`, so that the caller gets a reply. */
  async upgrade(): Promise<void> {
    const { options, host: { claim }, parts: { cluster, services } } = this;
    const what = "executing the binary anew";
    services.assertOpen(what);
    assertAtHome(what, claim);
    // Validate the home's settings now. The new binary could not report an error to the caller.
    const { network } = initHome();
    if (cluster.condition.state === "on") await assertNetworkStarts(what, network);
    const version = await checkBinary(options);
    services.assertOpen(what);
    options.log(`executing ${options.command[0]} anew: version ${version} after ${options.version}`);
    setTimeout(async () => {
      try {
        await this.#lifecycle.whilePaused(() => executeAgain(options, claim));
        // Only the agent's end cancels the `exec` without an error.
        services.assertOpen(what);
      } catch (error) {
        options.log(`error: ${toCellError(error).message}; the running agent continues`);
      }
    }, EXECUTE_DELAY_MS);
  }

  async findings(): Promise<KnownFinding[]> {
    const { cluster, domains, kept, events, backup: { places } } = this.parts;
    return [
      ...domains.certificateFindings(),
      ...domains.replacement.findings(places.isOn ? places.place : undefined),
      ...kept.leases.node?.findings() ?? [],
      ...this.parts.backup.findings(),
      ...kept.images.findings(),
      ...kept.findings(),
      ...(await Promise.all([events.eventFindings(), this.parts.runs.runFindings()])).flat(),
      ...cluster.findings(),
      ...await this.parts.openHost.reachFindings(),
      ...await this.parts.openHost.offerFindings(),
    ];
  }

  async isRemoved(service: string): Promise<boolean> {
    const { services, kept } = this.parts;
    const view = (await kept.fleet.loaded())?.view;
    return view !== undefined && reasonToKeepData(services, view, service) === undefined;
  }

  isWantedInBackup(folder: string): boolean {
    const { places } = this.parts.backup;
    return places.isOn && !places.excludes(folder);
  }

  status(): NodeStatus {
    const { cluster, services, kept } = this.parts;
    return {
      node: cluster.name,
      pid: process.pid,
      version: this.options.version,
      home: home(),
      startedAt: this.#startedAt,
      uptimeMs: performance.now() - this.#startedAtMs,
      heartbeatMs: this.heartbeatMs,
      network: cluster.condition,
      services: [...services.statuses(), ...kept.waitingStatuses()].sort((a, b) => compareText(a.name, b.name))
        .map((one) => kept.hasOnlyData(one) ? { ...one, hasOnlyData: true } : one),
    };
  }
}
