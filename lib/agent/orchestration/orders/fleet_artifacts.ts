import { existsSync } from "node:fs";
import {
  abridged,
  CellError,
  isPin,
  type Labels,
  lackedFeatureText,
  NOT_REACHABLE,
  pinnedNodesIn,
  toCellError,
  unmetCondition,
} from "../../../base/mod.ts";
import {
  ArtifactManager,
  type ClusterPort,
  homePackageStore,
  type Reader,
  SealKey,
  type SettingsChange,
  SOURCE_COUNT,
  type Spread,
} from "../../../fleet/artifacts/mod.ts";
import type {
  ArtifactsPort,
  ListedName,
  PreparedSettings,
  Release,
  ReleaseArtifacts,
  SecretChange,
} from "../../../fleet/mod.ts";
import { keysDirectory, sealedFolder } from "../../../host/home/mod.ts";
import { appHadSecrets, opensEarlierSecrets } from "./earlier_secrets.ts";
import { exposureOf, exposureOfOthers, otherKeyUses } from "./reused_key.ts";
import { backsUpSecrets } from "./worker_variables.ts";

/** The maximum number of nodes whose reasons a warning lists. */
const REASONS_MAX = 5;

/** A cluster member that has published its node spec, and so its encryption key. */
export interface ArtifactNode extends Reader {
  readonly isLive: boolean;
  /** The node's labels, including the built-in ones. */
  readonly labels: Labels;
}

/** The dependencies of `FleetArtifacts`. */
export interface FleetArtifactsOptions extends Omit<ClusterPort, "self" | "others" | "readersOf"> {
  self(): { readonly id: string; readonly name: string };
  /** Returns all members, including this node. */
  nodes(): readonly ArtifactNode[];
  /** The release that runs, or is being rolled out. */
  current(service: string): ReleaseArtifacts | undefined;
  /** The packages of the releases that the cluster remembers. */
  packagesOf(service: string): string[];
  /** The releases of all services that the cluster remembers. */
  releases(): ReleaseArtifacts[];
  /** See `LocalServices.makeRoom`. */
  makeRoom(base?: string, isShort?: boolean): Promise<void>;
  onPackageStored(): void;
  /** Whether a node manages this one, or is the deputy of the backup. */
  mayFetchAllCode(id: string): boolean;
}

/**
 * Connects the fleet, which knows releases and conditions, with `lib/fleet/artifacts`, which transfers packages
 * and seals settings. The key is created on first use, so a single machine without secrets or services has none.
 */
export class FleetArtifacts implements ArtifactsPort {
  #key: SealKey | undefined;
  #manager: ArtifactManager | undefined;

  constructor(private readonly options: FleetArtifactsOptions) {}

  /** This node's encryption key. */
  get key(): SealKey {
    return this.#key ??= SealKey.load(keysDirectory());
  }

  /** The store of packages and encrypted settings. */
  get manager(): ArtifactManager {
    return this.#manager ??= this.#createManager();
  }

  /** See `SealedSettings.waitingAuthors`. Every deploy asks, so this creates no key. */
  waitingAuthors(service: string): ReturnType<ArtifactManager["settings"]["waitingAuthors"]> {
    return existsSync(sealedFolder()) ? this.manager.settings.waitingAuthors(service) : undefined;
  }

  /** The application whose secrets wait for a service. Every deploy asks, so this creates no key. */
  waitingApp(service: string): string | undefined {
    return existsSync(sealedFolder()) ? this.manager.settings.waitingApp(service) : undefined;
  }

  /** See `ClusterPort.readersOf`. */
  readersOf(service: string): readonly Reader[] {
    const release = this.options.current(service);
    return release === undefined ? [] : this.#readersOf(release);
  }

  /**
   * Like `ArtifactManager.servePackage`, for the node `caller`. Throws PERMISSION_DENIED if only pinned services have the
   * package, unless the caller runs one of them or `mayFetchAllCode`.
   */
  servePackage(caller: string, sha256: string, base?: string): AsyncGenerator<Uint8Array, void, void> {
    const releases = this.options.releases().filter((release) => release.package === sha256);
    const isPrivate = releases.length > 0 &&
      releases.every((release) => holdersOf(release)?.includes(caller) === false);
    if (!isPrivate || this.options.mayFetchAllCode(caller)) return this.manager.servePackage(sha256, base);
    throw new CellError(
      "PERMISSION_DENIED",
      "the code of a service without placement is only for its nodes and their managers",
    );
  }

  /** Stops the transfers in the background. */
  close(): void {
    this.#manager?.close();
  }

  #createManager(): ArtifactManager {
    const { nodes } = this.options;
    const dependencies = {
      ...this.options,
      self: () => this.self,
      others: () => nodes().filter(({ id, isLive }) => isLive && id !== this.self.id),
      readersOf: (service: string) => this.readersOf(service),
    };
    return new ArtifactManager({
      cluster: dependencies,
      packages: homePackageStore(this.options.makeRoom, this.options.onPackageStored),
      folder: sealedFolder(),
      key: this.key,
    });
  }

  /** This node as a recipient of sealed settings. */
  get self(): Reader {
    return { ...this.options.self(), sealKey: this.key.publicKey };
  }

  async prepare(
    release: ReleaseArtifacts,
    { env, current }: Parameters<ArtifactsPort["prepare"]>[1],
  ): Promise<PreparedSettings> {
    if (current === undefined) return await this.change(release, { env, before: undefined, inheritFrom: release });
    const envOf = release.settings === current.settings ? undefined : release;
    return await this.change(release, { env, envOf, before: { ...release, settings: current.settings } });
  }

  /** Applies a change to a release's variables and secrets, encrypts the result, and stores it on three nodes. */
  async change(
    release: ReleaseArtifacts,
    change: Omit<SettingsChange, "service" | "readers">,
  ): Promise<PreparedSettings> {
    const { service } = release;
    const sealed = await this.#seal(release, { ...change, service, readers: this.#readersOf(release) });
    const { settings, warnings } = await this.#guardReusedKey({ ...release, settings: sealed });
    const holders = holdersOf(release);
    const spread = await this.manager.spread({ ...release, settings, holders });
    for (const { node, reason } of spread.refusals) {
      this.options.log(`warn: ${service}: ${node} holds no copy: ${reason}`);
    }
    if (holders !== undefined) return { settings, warnings };
    // Leave nodes that are too old for the package's format out of the warning about missing copies. They cannot store
    // the package, and the deploy already names them.
    const ofFormat = release.where.filter((condition) => lackedFeatureText(condition) !== undefined);
    const able = this.options.nodes().filter(({ labels }) => unmetCondition(ofFormat, labels) === undefined);
    return { settings, warnings: [...warnings, ...shortageOf(service, spread, able)] };
  }

  /** Seals the settings, and withholds the key of a backup that may have generated secrets. */
  async #seal(release: ReleaseArtifacts, change: SettingsChange): Promise<string | undefined> {
    const { manager, options } = this;
    const { service, readers } = change;
    const withholdsKey = backsUpSecrets([release.package, ...options.packagesOf(service)]);
    const sealed = { ...release, settings: await manager.settings.seal({ ...change, withholdsKey }) };
    if (withholdsKey) return sealed.settings;
    const before = change.before && options.current(service);
    const mayOpen = await opensEarlierSecrets(manager, sealed, before).catch((error: unknown) => {
      // An ordinary service keeps its key: its folder may be on another node, or its credentials may come later.
      if (!appHadSecrets(release, options.releases().map((one) => one.package))) return false;
      options.log(
        `${service}: only the agent gets its backup's key, since the backup may have generated secrets: ${
          toCellError(error).message
        }`,
      );
      return true;
    });
    return mayOpen
      ? await manager.settings.seal({ service, readers, before: sealed, withholdsKey: true })
      : sealed.settings;
  }

  /** Withholds a key that is withheld from another service or an earlier release, and warns if workers still get it. */
  async #guardReusedKey(release: ReleaseArtifacts): Promise<PreparedSettings> {
    const { manager, options } = this;
    const { service } = release;
    const others = [...Map.groupBy(options.releases(), (one) => one.service)]
      .flatMap(([name, all]) => name === service ? all : options.current(name) ?? []);
    const [uses, ofOthers] = await Promise.all([
      otherKeyUses(manager, release, others),
      exposureOfOthers(manager, release, others),
    ]);
    const warnings = [...exposureOf(service, uses), ...ofOthers];
    if (await manager.settings.withholdsKey(release)) return { settings: release.settings, warnings };
    const withheld = uses.find(({ isWithheld }) => isWithheld);
    if (withheld === undefined) return { settings: release.settings, warnings: ofOthers };
    const settings = await manager.settings.seal({ service, readers: [], before: release, withholdsKey: true });
    const notice = `${service}: its program does not get ${withheld.name}, because the same key is withheld from ` +
      `a release of ${withheld.service} to protect generated secrets. Backups are not affected`;
    return { settings, warnings: [notice, ...warnings] };
  }

  /**
   * Stores encrypted settings with the secrets of `release` and the variables of `other`, and returns their hash. Every
   * node that does so gets the same hash.
   */
  withVariablesOf(release: ReleaseArtifacts, other: ReleaseArtifacts): Promise<string | undefined> {
    if (release.settings === other.settings) return Promise.resolve(release.settings);
    return this.manager.settings.seal({ service: release.service, before: release, envOf: other, readers: [] });
  }

  listedSecrets(release: ReleaseArtifacts): Promise<readonly ListedName[]> {
    return this.manager.settings.listedSecrets(release);
  }

  merge(release: ReleaseArtifacts, merged: readonly SecretChange[]): Promise<PreparedSettings> {
    return this.change(release, { before: release, merged });
  }

  /** Whether `release` has different secrets from `before`. False if the settings are on no node any more. */
  changesSecrets(service: string, release: Release, before: Release | undefined): Promise<boolean> {
    return this.manager.settings.changesSecrets({ ...release, service }, before && { ...before, service })
      .catch(() => false);
  }

  /**
   * Assigns the secrets that were set before the service's first deploy to `release`, or drops them if it is undefined.
   * Only logs failures, because the cluster's records are already written.
   */
  endWaiting(service: string, release?: string): void {
    try {
      if (release === undefined) this.manager.settings.dropWaiting(service);
      else this.manager.settings.takeWaiting(service, release);
    } catch (error) {
      this.options.log(`warn: ${service}: its pending secrets are not applied yet: ${toCellError(error).message}`);
    }
  }

  obtain(release: ReleaseArtifacts, options?: Parameters<ArtifactManager["obtain"]>[1]): Promise<void> {
    return this.manager.obtain(release, options);
  }

  retain(releases: readonly ReleaseArtifacts[]): void {
    this.manager.retain(releases.map((release) => {
      const current = this.options.current(release.service);
      return {
        ...release,
        holders: holdersOf(release),
        isCurrent: current?.package === release.package && current.settings === release.settings,
      };
    }));
  }

  #readersOf({ where }: ReleaseArtifacts): ArtifactNode[] {
    return this.options.nodes().filter(({ labels }) => unmetCondition(where, labels) === undefined);
  }
}

/** No other node takes a pinned service over, so only its own nodes store its code. */
function holdersOf({ where }: ReleaseArtifacts): string[] | undefined {
  return where.some(isPin) ? pinnedNodesIn(where).map(({ node }) => node) : undefined;
}

/**
 * Returns a warning if a package is stored on fewer nodes than the cluster's size allows, with each other node's
 * reason.
 */
function shortageOf(service: string, { sources, refusals }: Spread, nodes: readonly ArtifactNode[]): string[] {
  const wanted = Math.min(SOURCE_COUNT, nodes.length);
  if (sources.length >= wanted) return [];
  const reasons = [
    ...refusals.map(({ node, reason }) => `${node}: ${reason}`),
    ...nodes.filter(({ isLive }) => !isLive).map(({ name }) => `${name} is ${NOT_REACHABLE}`),
  ];
  const headline = `${service}: its package is on ${sources.length} of ${wanted} nodes. ` +
    `Without ${sources.join(" and ")}, no other node can start it`;
  return [[headline, ...abridged(reasons, REASONS_MAX)].join("\n  ")];
}
