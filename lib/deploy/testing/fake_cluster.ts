import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { PREFIXED_VARIABLE } from "../../host/home/mod.ts";
import { dataSettings, packageManifest, programSettings } from "../../package/mod.ts";
import type {
  AppMember,
  DeployPreview,
  DeployRequest,
  KeepAnswer,
  KeepRequest,
  KeptRelease,
  KeptService,
  ServiceReport,
} from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { STORE } from "../../store/client/mod.ts";
import { enterApp, scopedRelease } from "../app/mod.ts";
import { execute } from "../mod.ts";
import type { DeployContext, DeployEvent, DeployOptions, Target } from "../model/mod.ts";
import { plan, type Subject } from "../planner/mod.ts";

/** A cluster in memory with a folder of sources, for the tests of `plan` and `execute`. Packages are really built. */
export class FakeCluster implements AsyncDisposable {
  /** The calls that have changed something, such as `keep web`. */
  readonly changes: string[] = [];
  /** The entries of `changes` that fail instead. */
  readonly failing = new Set<string>();
  readonly events: DeployEvent[] = [];
  /** Each secret as `SERVICE NAME`. */
  readonly secrets = new Set<string>();
  readonly members = new Map<string, AppMember>();
  /** The package that each service runs. */
  readonly running = new Map<string, string>();
  /** The services that have files in `data/`. */
  readonly files = new Set<string>();
  /** The answers to `look`, in order. The last one is repeated. */
  readonly reports: ServiceReport[][] = [];
  readonly stopped = new Set<string>();
  /** The settings that the rollback of each service would change. */
  readonly rollbackChanges = new Map<string, DeployPreview["changes"]>();
  /** The application that has set the waiting secrets of each service. */
  readonly waitingApps = new Map<string, string>();
  /** The keys of `[app]` that `app` writes. */
  appTable = 'name = "shop"';
  /** The name of the application's folder. */
  checkout = "shop";
  isLocked = false;
  /** Whether the cluster adopts a service that is deployed to the node, before the deploy looks at it. */
  isAdopting = false;
  readonly #before = new Map<string, string | undefined>();
  /** The services that were deployed to the node, and not to the cluster. */
  readonly #own = new Set<string>();
  readonly #place = new TestHome();

  readonly context: DeployContext = {
    agent: this.#agent(),
    remote: undefined,
    emit: (event) => void this.events.push(event),
    storeRole: () => ({ name: STORE }) as RoleEntry,
    canShowKey: () => true,
    openStore: () => Promise.reject(new CellError("NOT_FOUND", "no store")),
    connectToServiceNode: () => Promise.reject(new CellError("NOT_FOUND", "no node runs commands")),
    selfCommand: () => [],
    provideDependencies: () => Promise.resolve(),
  };

  get appFolder(): string {
    return join(this.#place.folder, this.checkout);
  }

  /** Writes a program whose cell.toml continues with `settings`, and returns it as a subject of its own. */
  service(name: string, settings = "", target: Target = { kind: "cluster" }): Subject {
    const path = this.#place.write(`${this.checkout}/${name}/cell.toml`, `[cell]\ncommand = ["true"]\n${settings}`);
    return { release: scopedRelease({ mode: "deploy", source: dirname(path) }), target };
  }

  /** Writes the application `shop` with exactly these services. Another `version` changes all their packages. */
  app(services: Record<string, string>, version = 1): Subject {
    rmSync(this.appFolder, { recursive: true, force: true });
    for (const [name, settings] of Object.entries(services)) {
      this.service(name, settings);
      this.#place.write(`${this.checkout}/${name}/version.txt`, String(version));
    }
    return { scope: enterApp(dirname(this.#place.write(`${this.checkout}/cell.toml`, `[app]\n${this.appTable}`))) };
  }

  /** Plans and executes a deploy. `changes` and `events` then have only its own entries. */
  async deploy(subject: Subject, options: DeployOptions = {}): Promise<void> {
    this.changes.length = this.events.length = 0;
    await using planned = await plan(this.context, subject, options);
    for await (const event of execute(this.context, planned)) this.events.push(event);
  }

  [Symbol.asyncDispose](): Promise<void> {
    delete process.env[PREFIXED_VARIABLE];
    return this.#place[Symbol.asyncDispose]();
  }

  #agent(): AgentClient {
    const none = async (): Promise<never[]> => [];
    const preview = async ({ service }: Pick<DeployRequest, "service">): Promise<DeployPreview> => ({
      service,
      isNew: !this.running.has(service),
      changes: [],
    });
    const methods: Partial<Record<keyof AgentClient, unknown>> = {
      members: none,
      attributeRelease: none,
      releaseCommit: () => Promise.resolve(null),
      services: none,
      sites: async () =>
        [...this.running].flatMap(([service, id]) => {
          const { http } = programSettings(packageManifest(id));
          return http ? [{ ...http, service }] : [];
        }),
      nodeExposures: none,
      unfitFor: async () => null,
      releases: none,
      discover: none,
      serviceImports: none,
      secretsLostWith: none,
      scaling: async () => null,
      status: async () => ({
        node: "ann",
        services: [...this.running.keys()].map((name) => ({
          name,
          state: "up",
          releases: [{ number: 1, role: "active" }],
        })),
      }),
      cluster: async () => ({ nodeId: "ann" }),
      whereabouts: async (name: string) => ({
        absence: null,
        deployedOn: [],
        filesOn: [],
        hasFilesHere: this.files.has(name),
      }),
      packagedApps: async (services?: string[]) =>
        [...this.running].flatMap(([service, id]) => {
          const { app } = packageManifest(id);
          return app && (services?.includes(service) ?? true)
            ? [{ service, app: app.name, hasPrefix: app.prefixed.length > 0 }]
            : [];
        }),
      fleet: async () => ({ nodes: [], services: [...this.running.keys()].map((name) => this.#kept(name)) }),
      kept: async (name: string) => this.#kept(name),
      followKept: (name: string) => [{ service: this.#kept(name), isSettled: true }],
      instances: async () => [...this.running.keys()].map((service) => ({ service, load: { calls: 0, inFlight: 0 } })),
      follow: () => [{ phase: "settled", up: 1, message: "" }],
      gap: async () => null,
      portNews: async () => null,
      look: async () => this.reports.length > 1 ? this.reports.shift() : this.reports[0] ?? [],
      deployScaled: async (request: DeployRequest) => {
        if (!this.isAdopting) this.#own.add(request.service);
        return this.#run("deploy", request.service, request.package);
      },
      previewKeep: preview,
      previewDeploy: preview,
      previewRollback: async (service: string) => ({
        ...await preview({ service }),
        changes: this.rollbackChanges.get(service) ?? [],
      }),
      rollback: async (service: string) => this.#run("roll back", service, this.#before.get(service)),
      undoRelease: async (service: string) => this.#run("undo", service, this.#before.get(service) ?? "earlier"),
      secrets: async (service: string) =>
        [...this.secrets].map((one) => one.split(" ")).flatMap(([owner, name]) => owner === service ? [{ name }] : []),
      waitingApp: async (service: string) => this.waitingApps.get(service) ?? null,
      setSecrets: async (service: string) => (this.#change(`set secret of ${service}`), null),
      keep: async (request: KeepRequest) => this.#run("keep", request.service, request.package),
      remove: async (service: string) => this.#run("remove", service, undefined),
      appMembers: async () =>
        [...this.members.values()].map((one) => ({ ...one, isKept: this.running.has(one.service) })),
      lockApp: (_: string, heartbeats: AsyncIterable<boolean>) => this.#lock(heartbeats),
      beginAppStep: async (app: string, step: number, services: string[]) => {
        this.#change(`begin ${services.join(" ")}`);
        for (const service of services) {
          this.#before.set(service, this.running.get(service));
          const releaseBefore = this.running.has(service) ? 1 : null;
          this.members.set(service, { service, app, step, releaseBefore, isKept: true, isPending: true, deploy: 1 });
        }
      },
      restoreAppMember: async (_: string, service: string) => this.#run("restore", service, this.#before.get(service)),
      finishAppDeploy: async () => this.#settle("finish", [...this.members.keys()]),
      cancelAppDeploy: async (_: string, services: string[]) => this.#settle(`cancel ${services.join(" ")}`, services),
    };
    return methods as AgentClient;
  }

  #change(entry: string): void {
    if (this.failing.has(entry)) throw new CellError("ABORTED", `cannot ${entry}`);
    this.changes.push(entry);
  }

  #run(verb: string, service: string, id: string | undefined): KeepAnswer | null {
    this.#change(`${verb} ${service}`);
    const before = this.running.get(service);
    if (id === undefined) {
      this.running.delete(service);
      return null;
    }
    this.running.set(service, id);
    const action = before === undefined ? "created" : before === id ? "unchanged" : "swapping";
    return { service, release: 1, id, species: "", action, again: 1, warnings: [] };
  }

  #settle(entry: string, services: readonly string[]): void {
    this.#change(entry);
    for (const service of services) this.members.get(service)!.isPending = false;
  }

  #kept(name: string): Partial<KeptService> | null {
    const id = this.running.get(name);
    if (id === undefined || this.#own.has(name)) return null;
    const releases = [{ id, number: 1, package: id } as KeptRelease];
    const isStopped = this.stopped.has(name);
    return {
      name,
      isStopped,
      release: 1,
      releases,
      up: 1,
      wanted: 1,
      undone: null,
      holders: [],
      ...dataSettings(packageManifest(id)) && { copies: [] },
      problems: [],
      notes: [],
    };
  }

  async *#lock(heartbeats: AsyncIterable<boolean>): AsyncGenerator<null, void, void> {
    this.isLocked = true;
    for await (const _ of heartbeats) {
      if (!this.isLocked) throw new CellError("UNAVAILABLE", "it has expired");
      yield null;
    }
    this.isLocked = false;
  }
}

/** Three services, each of which uses the next. */
export const SHOP = { web: 'uses = ["api"]', api: 'uses = ["db"]\n[cell.tcp]', db: "[cell.tcp]" };
