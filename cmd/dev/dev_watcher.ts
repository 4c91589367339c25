import { join, relative } from "node:path";
import { MS } from "../../lib/base/mod.ts";
import { configFile, sourceFolder } from "../../lib/package/mod.ts";
import { FileWatcher } from "../../lib/service/watch/mod.ts";
import { warn } from "../terminal/warn.ts";
import { type DevApp, type ProjectKind, readDevProject } from "./dev_project.ts";
import { type DevContext, DevService } from "./dev_service.ts";
import { listSources } from "./service_inputs.ts";

/**
 * The debounce time, which is longer than an editor's save. A slower change, such as a checkout, may cause a second
 * release.
 */
const SETTLE_MS = 15 * MS;

/** The dependencies of `DevWatcher`. */
export interface DevWatcherOptions extends Pick<DevContext, "root" | "agent" | "log" | "inspected"> {
  readonly kind: ProjectKind;
  /** The services that are still deployed on the agent from the previous run of `cell dev`. */
  readonly deployed: readonly string[];
  /** Resolves to the gateway's port when the roles are up. */
  readonly port: Promise<number>;
}

/** Watches a project's files. After a change it adds and removes services, and refreshes each of them. */
export class DevWatcher implements Disposable {
  readonly #services = new Map<string, DevService>();
  readonly #files = new FileWatcher(() => this.#refresh(), (line) => warn([line]), SETTLE_MS);
  readonly #deployed: Set<string>;
  readonly #settled = Promise.withResolvers<readonly DevService[]>();
  readonly #context: DevContext;
  #problems: ReadonlyMap<string, string> = new Map();
  #app: DevApp = {};
  #removals: Promise<unknown> = Promise.resolve();
  #watched = new Set<string>();
  #timer: Timer | undefined;

  constructor(private readonly options: DevWatcherOptions) {
    this.#deployed = new Set(options.deployed);
    this.#context = {
      ...options,
      services: this.#services,
      app: () => this.#app,
      ready: () => this.#removals.then(() => options.port),
      onProgress: () => this.#timer ??= setTimeout(() => this.#refresh(), SETTLE_MS),
    };
    this.#refresh();
  }

  /** Resolves when every service is up or has failed, for the first time. */
  get settled(): Promise<readonly DevService[]> {
    return this.#settled.promise;
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#files[Symbol.dispose]();
    for (const service of this.#services.values()) service.abandon();
  }

  #refresh(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const { root, kind, log } = this.options;
    const { services: found, app, problems } = readDevProject(root, kind);
    this.#app = app ?? this.#app;
    for (const [folder, text] of problems) {
      if (this.#problems.get(folder) !== text) log.error(relative(root, folder) || "cell", text);
    }
    this.#problems = problems;
    for (const [name, rivals] of Map.groupBy(found, ({ name }) => name)) {
      const known = this.#services.get(name);
      const identity = rivals.find(({ folder }) => folder === known?.identity.folder) ?? rivals[0]!;
      if (known === undefined) this.#services.set(name, new DevService(identity, this.#context));
      else known.identity = identity;
      this.#deployed.add(name);
      log.fit(name);
    }
    const names = new Set(found.map(({ name }) => name));
    // Remove nothing while a cell.toml is invalid: its service's name is unknown, and a removed service loses its
    // pending events.
    if (problems.size === 0) { for (const name of this.#deployed.difference(names)) this.#remove(name); }
    const builtFolders = found.filter(({ config }) => config.build !== undefined).map(sourceFolder);
    const groups = Map.groupBy(
      [...names].map((name) => this.#services.get(name)!),
      ({ identity }) => builtFolders.find((folder) => folder === sourceFolder(identity)) ?? identity.name,
    );
    for (const group of groups.values()) DevService.refresh(group);
    const services = [...this.#services.values()];
    if (services.every(({ phase }) => phase === "up" || phase === "failed")) this.#settled.resolve(services);

    const places = [root, ...found.map(({ folder }) => folder), ...problems.keys()];
    const watched = new Set([
      ...places.flatMap((folder) => [configFile(folder), join(folder, ".env")]),
      ...found.map((service) => join(sourceFolder(service), ".env")),
      ...services.flatMap(({ inputs }) => [...inputs.files, ...inputs.folders]),
      ...kind === "service" ? [] : listSources(root, places).folders,
    ]);
    this.#files.watch(watched);
    // Schedule another refresh if new paths are watched. A cell.toml may have been created in a new folder after it was
    // read and before it was watched.
    if (!watched.isSubsetOf(this.#watched)) this.#context.onProgress();
    this.#watched = watched;
  }

  #remove(name: string): void {
    const { agent, log } = this.options;
    this.#services.get(name)?.abandon();
    this.#services.delete(name);
    this.#deployed.delete(name);
    this.#removals = this.#removals.then(async () => {
      if ((await agent.status()).services.some((service) => service.name === name)) await agent.remove(name);
      log.say(name, "removed, because it has left the folder. Its data stays");
    }).catch((error: unknown) => log.error(name, error));
    for (const service of this.#services.values()) service.retryAfter(name);
  }
}
