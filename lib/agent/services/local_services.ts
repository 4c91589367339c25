import type { InstanceStatus, ServiceStatus } from "../../service/agent_api/mod.ts";
import { KeyedMutex, toCellError } from "../../base/mod.ts";
import {
  FORGOTTEN_AGE_MS_MIN,
  hasPackagesBesides,
  isShortOfRoom,
  prunePackages,
  trimOffered,
} from "../../package/mod.ts";
import { KeptAssets } from "./kept_assets.ts";
import type { LocalRoles } from "./local_roles.ts";
import { type ClusterSites, LocalSites } from "./local_sites.ts";
import { scalingModeOf } from "../deployed/mod.ts";
import { neededReleases, type StateStore } from "../../state/mod.ts";
import { endingError, type Supervisor } from "../supervisor/mod.ts";
import type { SealedPort } from "./sealed_port.ts";
import { instanceStatus, serviceStatus } from "./service_status.ts";

/** The parts of the agent that this node's services need. */
export interface LocalServicesPorts {
  sealed(): SealedPort;
  clusterSites(): ClusterSites;
  /** Returns the packages to keep although no local release needs them; undefined while that is not known. */
  sparedPackages(): readonly string[] | undefined;
  /** Returns the packages of the releases that the cluster has replaced, whether or not this node has run them. */
  replacedPackages(service: string): readonly string[];
  /** Removes the images that none of these packages needs. Returns whether a later run may remove more. */
  pruneImages(packages: ReadonlySet<string>, isUrgent: boolean): Promise<boolean>;
  announce(): Promise<void>;
  log(line: string): void;
}

interface PruneOptions {
  readonly isUrgent?: boolean;
  /** A package to keep, because the next one takes files from it. */
  readonly base?: string | undefined;
}

/**
 * The services that are deployed on this node. Bundles their stored state and their supervisor, and serializes changes.
 */
export class LocalServices {
  readonly sites: LocalSites;
  readonly assets: KeptAssets;
  readonly #changes = new KeyedMutex();
  readonly #prunings = new Set<Promise<void>>();
  #laterPruning: Timer | undefined;
  #isEnding = false;

  constructor(
    readonly store: StateStore,
    readonly supervisor: Supervisor,
    readonly roles: LocalRoles,
    private readonly ports: LocalServicesPorts,
  ) {
    this.sites = new LocalSites(store, ports.clusterSites);
    this.assets = new KeptAssets((service) => this.#servedPackages(service), ports.log);
  }

  /** Access to the services' encrypted variables and secrets. */
  get sealed(): SealedPort {
    return this.ports.sealed();
  }

  /** Resolves when the other nodes know the event handlers that are deployed here. */
  announce(): Promise<void> {
    return this.ports.announce();
  }

  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** Rejects all further changes. */
  close(): void {
    this.#isEnding = true;
    clearTimeout(this.#laterPruning);
  }

  /** Throws FAILED_PRECONDITION after `close`. */
  assertOpen(what: string): void {
    if (this.#isEnding) throw endingError(what);
  }

  /** Runs changes of one service one after the other. */
  withLock<T>(service: string, change: () => Promise<T>): Promise<T> {
    return this.#changes.run(service, change);
  }

  /** Resolves when the changes that have begun are done. */
  changesDone(): Promise<void> {
    return this.#changes.settled();
  }

  /** Begins to remove packages that no release needs. A failure is logged: it must not fail the change that called this. */
  prune(): void {
    this.#beginPruning();
    // The change may push a release out of the history when its trial ends. A running timer may be due before that.
    clearTimeout(this.#laterPruning);
    this.#laterPruning = undefined;
    this.#pruneLater();
  }

  /**
   * Prepares for a new package or image: if the disk `isShort` of room, removes those of forgotten releases at once,
   * except the package `base`. A failure is logged.
   */
  async makeRoom(base?: string, isShort: boolean = isShortOfRoom()): Promise<void> {
    // The new package may never be deployed on this node.
    this.#pruneLater();
    if (!isShort) return;
    this.#beginPruning({ isUrgent: true, base });
    await this.pruningDone();
  }

  /** Resolves when the removals of packages that have begun are done. */
  async pruningDone(): Promise<void> {
    await Promise.all(this.#prunings);
  }

  statuses(): ServiceStatus[] {
    const { core, deployed } = this.supervisor;
    return deployed.all().flatMap((stored) => {
      const view = core.service(stored.name);
      if (view === undefined) return [];
      // For an autoscaled service, report the autoscaler's target as `replicas`.
      const target = scalingModeOf(stored) === "auto" ? core.scaling(stored.name, this.supervisor.now())!.target : 0;
      return [{ ...serviceStatus(stored, view), ...target > 0 && { replicas: target } }];
    });
  }

  instances(): InstanceStatus[] {
    const { core, workers, deployed } = this.supervisor;
    const now = this.supervisor.now();
    return core.instances().map((view) => ({
      ...instanceStatus(view, { load: workers.loadOf(view), uptimeMs: workers.uptimeMs(view, now) }),
      release: deployed.shownNumber(view.id.service, view.release),
    }));
  }

  #beginPruning(options: PruneOptions = {}): void {
    const pruning = this.#prune(options)
      .catch((error: unknown) =>
        this.ports.log(`warn: removing packages that nobody needs: ${toCellError(error).message}`)
      )
      .finally(() => this.#prunings.delete(pruning));
    this.#prunings.add(pruning);
  }

  #pruneLater(): void {
    if (this.#isEnding) return;
    this.#laterPruning ??= setTimeout(() => {
      this.#laterPruning = undefined;
      this.#beginPruning();
    }, FORGOTTEN_AGE_MS_MIN).unref();
  }

  async #prune({ isUrgent = false, base }: PruneOptions): Promise<void> {
    if (this.ports.sparedPackages() === undefined) return this.#pruneLater();
    const neededBefore = this.#neededPackages();
    const offered = await trimOffered(new Set(neededBefore));
    // Look up the packages to keep again, because releases may have been added or removed during the `await`.
    const spared = this.#isEnding ? undefined : this.ports.sparedPackages();
    if (spared === undefined) return this.#pruneLater();
    this.sealed.prune();
    const kept = new Set([...neededBefore, ...this.#neededPackages(), ...spared, ...offered]);
    if (hasPackagesBesides(kept)) this.#pruneLater();
    if (base !== undefined) kept.add(base);
    const [removed, hasYoungImages] = await Promise.all([
      prunePackages(kept, { isUrgent }),
      this.ports.pruneImages(kept, isUrgent),
    ]);
    if (hasYoungImages) this.#pruneLater();
    for (const sha256 of removed) this.ports.log(`removed the package ${sha256}`);
    if (!this.#isEnding) await this.assets.updateAll();
  }

  /** The packages that a service runs or may go back to, except one whose `before_release` has not passed. */
  #servedPackages(name: string): string[] | undefined {
    const service = this.store.service(name);
    if (service === undefined) return undefined;
    const own = neededReleases(service).filter(({ marks }) => !marks.beforeRelease).map((one) => one.package);
    return [...own, ...this.ports.replacedPackages(name)];
  }

  #neededPackages(): string[] {
    return this.store.services().flatMap(neededReleases).map((release) => release.package);
  }
}
