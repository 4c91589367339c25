import { CellError, MINUTE, MS, SECOND, toCellError } from "../../base/mod.ts";
import type { Envelope, Reader } from "./secret_envelope.ts";
import { envelopesOf } from "./secret_envelope_list.ts";
import { BackupGrants } from "./backup_grants.ts";
import { Fetcher } from "./fetcher.ts";
import { rankSources, SOURCE_COUNT } from "./source_ranking.ts";
import { Prefetcher } from "./prefetcher.ts";
import type { SealKey } from "./node_seal_key.ts";
import { RetainedSecrets } from "./retained_secrets.ts";
import { notSealedHere, SealedSettings } from "./sealed_settings.ts";
import { asEnvelope, asList, EnvelopeStore } from "./secret_envelope_store.ts";
import type { ArtifactSet, ClusterPort, KeptArtifactSet, PackageStore } from "./cluster_interface.ts";

/**
 * The delays between requests for the key to a release's encrypted settings. The nodes that have the key may learn of
 * the release slightly later than this node.
 */
const SHARE_PAUSES_MS = [100 * MS, 400 * MS, 1 * SECOND];

/**
 * How long a package is served to other nodes although no release record refers to it. Packages arrive before their
 * records.
 */
const AWAITS_RECORD_MS_MAX = 60 * MINUTE;
/**
 * The ten minutes of `holdLoad` are part of a released schema. Five calls allow for 2 GiB at 6 Mbit/s, and end before
 * a package without a record is pruned.
 */
const HOLD_CALLS_MAX = 5;

/** The dependencies of `ArtifactManager`. */
export interface ArtifactManagerOptions {
  readonly cluster: ClusterPort;
  readonly packages: PackageStore;
  /** The folder that stores the encrypted variables and secrets (envelopes) and their lists. */
  readonly folder: string;
  readonly key: SealKey;
}

/** The nodes that have an artifact set after `spread`. */
export interface Spread {
  /** The names of the nodes that have the artifacts, this node first. */
  readonly sources: readonly string[];
  /** The nodes that were asked to store the artifacts and did not, with the reasons. */
  readonly refusals: readonly { readonly node: string; readonly reason: string }[];
}

/** Stores the packages and sealed settings of services, and transfers them between nodes. */
export class ArtifactManager {
  readonly settings: SealedSettings;
  readonly retained: RetainedSecrets;
  readonly backupGrants: BackupGrants;
  readonly #store: EnvelopeStore;
  readonly #fetcher: Fetcher;
  readonly #prefetcher: Prefetcher;
  /** When `hold` was last called for each package, oldest first. */
  readonly #heldAtMs = new Map<string, number>();
  #kept: readonly KeptArtifactSet[] = [];

  constructor(private readonly options: ArtifactManagerOptions) {
    const { cluster, packages, folder, key } = options;
    this.#store = new EnvelopeStore(folder);
    this.#fetcher = new Fetcher(cluster, packages, this.#store, key);
    this.retained = new RetainedSecrets(folder, key);
    this.settings = new SealedSettings(cluster, this.#store, key, this.#fetcher);
    this.backupGrants = new BackupGrants(cluster, this.#store, key, this.#fetcher, this.#isNeeded.bind(this));
    this.#prefetcher = new Prefetcher(cluster, {
      kept: () => this.#kept,
      hold: (artifacts) => this.#prefetch(artifacts),
      makeReadable: (artifacts) => this.#assertReadable(artifacts, []),
      prune: () => this.prune(),
    });
  }

  /**
   * Copies a release's package and settings to three nodes, or to as many live nodes as accept them, before the release
   * is published. Throws only if this node cannot get them itself.
   */
  async spread(artifacts: ArtifactSet): Promise<Spread> {
    await this.hold(artifacts);
    const waiting = rankSources(artifacts.package, this.options.cluster.others())
      .filter(({ id }) => artifacts.holders?.includes(id) ?? true);
    const sources = [this.options.cluster.self().name];
    const refusals: { node: string; reason: string }[] = [];
    const addSource = async (): Promise<void> => {
      for (let node; (node = waiting.shift()) !== undefined;) {
        try {
          await this.#askToHold(node.id, artifacts);
          return void sources.push(node.name);
        } catch (error) {
          refusals.push({ node: node.name, reason: toCellError(error).message });
        }
      }
    };
    await Promise.all(Array.from({ length: SOURCE_COUNT - 1 }, addSource));
    return { sources, refusals };
  }

  /** A download outlives the call that has started it, so the next call waits for the same download. */
  async #askToHold(node: string, { service, package: sha256, settings = "" }: ArtifactSet): Promise<void> {
    for (let calls = 1;; calls++) {
      try {
        return await this.options.cluster.peer(node).holdLoad(service, sha256, settings);
      } catch (error) {
        if (toCellError(error).code !== "DEADLINE_EXCEEDED" || calls === HOLD_CALLS_MAX) throw error;
      }
    }
  }

  /**
   * Fetches the parts of an artifact set that this node lacks, asking node `first` first. Throws UNAVAILABLE or
   * RESOURCE_EXHAUSTED.
   */
  async hold(artifacts: ArtifactSet, first?: string): Promise<void> {
    this.#forgetHeld();
    this.#heldAtMs.delete(artifacts.package);
    this.#heldAtMs.set(artifacts.package, performance.now());
    const sources = this.#fetcher.sourcesOf(artifacts, first);
    const base = this.#baseOf(artifacts);
    await Promise.all([this.#fetcher.package(artifacts.package, sources, base), this.#envelopesOf(artifacts, sources)]);
  }

  /**
   * Fetches everything that a release needs to start here. Throws like `hold`, or FAILED_PRECONDITION if this node
   * cannot decrypt the settings. With `trustsStored`, a package that is already here is not verified.
   */
  async obtain(artifacts: ArtifactSet, { trustsStored = false } = {}): Promise<void> {
    await (trustsStored ? this.#prefetch(artifacts) : this.hold(artifacts));
    await this.#assertReadable(artifacts, SHARE_PAUSES_MS);
  }

  /** Sets the releases whose artifacts must be kept. Call it whenever the releases or the nodes change. */
  retain(artifactSets: readonly KeptArtifactSet[]): void {
    this.#kept = artifactSets;
    this.#prefetcher.wake();
  }

  /** Resolves when the work that `retain` has caused is done, or has failed for now. */
  settled(): Promise<void> {
    return this.#prefetcher.settled();
  }

  /** Removes old files of settings that neither a release of the cluster nor one on this node needs. */
  prune(): void {
    const kept = this.#kept.flatMap(({ settings }) => settings ?? []);
    this.#store.prune(new Set([...kept, ...this.options.cluster.deployedSettings()]));
  }

  close(): void {
    this.#prefetcher.stop();
  }

  /** Implements `PeerApi.keptPackage` and `keptChanges`. Does not serve packages that were deployed to this node only. */
  async *servePackage(sha256: string, base?: string): AsyncGenerator<Uint8Array, void, void> {
    this.#forgetHeld();
    for (const needed of base === undefined ? [sha256] : [sha256, base]) {
      if (!(this.#heldAtMs.has(needed) || this.options.cluster.keeps(needed)) || !this.options.packages.has(needed)) {
        throw new CellError("NOT_FOUND", `this node has no package ${needed.slice(0, 12)}`);
      }
    }
    yield* this.options.packages.read(sha256, base);
  }

  /**
   * Implements `PeerApi.sealedFile`: returns a file of encrypted settings, and shares its key with `caller` if that
   * node may run the service. The caller is recorded as a reader first, so that `secretsOf` can list it.
   */
  serveFile(id: string, caller: string): Uint8Array {
    const bytes = this.#store.read(id);
    const envelope = asEnvelope(bytes, id);
    const reader = envelope && this.options.cluster.readersOf(envelope.service).find((node) => node.id === caller);
    if (envelope === undefined || reader === undefined) return bytes ?? new Uint8Array();
    const isKnown = envelope.readers.some((known) =>
      known.id === caller && Buffer.compare(known.sealKey, reader.sealKey) === 0
    );
    if (!this.#isNeeded(envelope.service, id) || !envelope.shareWith(reader, this.options.key)) return bytes!;
    if (!isKnown) this.#store.putEnvelope(envelope);
    return envelope.encode();
  }

  /** Like `serveFile`, for the list `settings` and then all of its envelopes. This node must hold them. */
  serveSettings(settings: string, caller: string): { id: string; bytes: Uint8Array }[] {
    return [settings, ...envelopesOf(this.#store.list(settings)!)].map((id) => ({
      id,
      bytes: this.serveFile(id, caller),
    }));
  }

  /** Stores a file of `serveSettings`, unless it does not match its hash. For a list, returns the ids of its envelopes. */
  takeFile(id: string, bytes: Uint8Array): { isNew: boolean; listed: string[] } {
    const isNew = this.#store.read(id) === undefined;
    const list = asList(bytes, id);
    if (list !== undefined) this.#store.putList(list);
    const envelope = list === undefined ? asEnvelope(bytes, id) : undefined;
    if (envelope !== undefined) this.#fetcher.merge(envelope);
    return { isNew, listed: list === undefined ? [] : envelopesOf(list) };
  }

  /** Whether this node stores all files of some settings, and with `mustOpen` whether it can decrypt them. */
  hasSettings(settings: string, mustOpen: boolean): boolean {
    const list = this.#store.list(settings);
    return list !== undefined && envelopesOf(list).map((id) => this.#store.envelope(id))
      .every((envelope) => envelope !== undefined && (!mustOpen || envelope.open(this.options.key) !== undefined));
  }

  get packages(): PackageStore {
    return this.options.packages;
  }

  /** Returns a stored package of another release of the service, if possible that of the running release. */
  #baseOf({ service, package: sha256 }: ArtifactSet): string | undefined {
    const others = this.#kept.filter((other) =>
      other.service === service && other.package !== sha256 && this.options.packages.has(other.package)
    );
    return (others.find(({ isCurrent, isFallback }) => isCurrent || isFallback) ?? others[0])?.package;
  }

  #forgetHeld(): void {
    for (const [sha256, atMs] of this.#heldAtMs) {
      if (performance.now() - atMs < AWAITS_RECORD_MS_MAX) return;
      this.#heldAtMs.delete(sha256);
    }
  }

  /**
   * Whether an envelope (an encrypted value) belongs to a release that can still start. A rollback restores old
   * variables but not old secrets. A service that was removed and deployed again does not inherit its earlier
   * envelopes.
   */
  #isNeeded(service: string, envelope: string): boolean {
    return this.#kept.some((artifacts) => {
      const list = artifacts.service === service && artifacts.settings !== undefined
        ? this.#store.list(artifacts.settings)
        : undefined;
      if (list === undefined) return false;
      return artifacts.isCurrent || artifacts.isFallback ? envelopesOf(list).includes(envelope) : list.env === envelope;
    });
  }

  /** Like `hold`, but does not verify a package that is already stored. */
  async #prefetch(artifacts: ArtifactSet): Promise<void> {
    if (this.options.packages.has(artifacts.package)) {
      await this.#envelopesOf(artifacts, this.#fetcher.sourcesOf(artifacts));
    } else await this.hold(artifacts);
  }

  async #assertReadable(artifacts: ArtifactSet, pausesMs: readonly number[]): Promise<void> {
    for (const pauseMs of [0, ...pausesMs]) {
      if (pauseMs > 0) await Bun.sleep(pauseMs);
      const sources = this.#fetcher.sourcesOf(artifacts);
      const envelopes = await this.#envelopesOf(artifacts, sources);
      const opened = await Promise.all(envelopes.map((envelope) => this.#fetcher.opensEnvelope(envelope, sources)));
      if (opened.every(Boolean)) return;
    }
    throw notSealedHere(artifacts.service);
  }

  async #envelopesOf({ service, settings }: ArtifactSet, sources: readonly Reader[]): Promise<Envelope[]> {
    if (settings === undefined) return [];
    const list = await this.#fetcher.list(service, settings, sources);
    return await Promise.all(envelopesOf(list).map((id) => this.#fetcher.envelope(service, id, sources)));
  }
}
