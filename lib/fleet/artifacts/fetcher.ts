import { abridged, CellError, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { Envelope, Reader } from "./secret_envelope.ts";
import type { EnvelopeList } from "./secret_envelope_list.ts";
import { rankSources } from "./source_ranking.ts";
import type { SealKey } from "./node_seal_key.ts";
import { asEnvelope, asList, type EnvelopeStore } from "./secret_envelope_store.ts";
import type { ArtifactSet, ClusterPort, PackageStore } from "./cluster_interface.ts";

/** The maximum number of unresponsive nodes listed in an error. */
const NAMED_MAX = 3;

/** Fetches packages and encrypted settings by their hashes: from this node's disk, or else from other nodes in turn. */
export class Fetcher {
  readonly #arriving = new Map<string, Promise<void>>();

  constructor(
    private readonly cluster: ClusterPort,
    private readonly packages: PackageStore,
    private readonly store: EnvelopeStore,
    private readonly key: SealKey,
  ) {}

  /**
   * Returns the other nodes in the order in which to ask them for a release's package and settings: the node `first`,
   * then the order of `rankSources`.
   */
  sourcesOf(artifacts: ArtifactSet, first?: string): Reader[] {
    return rankSources(artifacts.package, this.cluster.others()).sort((a, b) =>
      Number(b.id === first) - Number(a.id === first)
    );
  }

  /**
   * Resolves when the package is whole on this node. Files that are the same in the stored package `base` are not
   * fetched. Throws UNAVAILABLE, and RESOURCE_EXHAUSTED when the disk is full.
   */
  async package(sha256: string, sources: readonly Reader[], base?: string): Promise<void> {
    let arriving = this.#arriving.get(sha256);
    if (arriving === undefined) {
      arriving = outsideCalls(() => this.#download(sha256, sources, base)).finally(() => this.#arriving.delete(sha256));
      this.#arriving.set(sha256, arriving);
    }
    await arriving;
  }

  /**
   * Returns an envelope list, fetching it if needed. Throws like `package`, or INVALID_ARGUMENT if the list belongs to
   * another service.
   */
  async list(service: string, id: string, sources: readonly Reader[]): Promise<EnvelopeList> {
    let list = this.store.list(id);
    if (list !== undefined) this.store.touch(id);
    else {
      list = await this.#fromAny(
        `the settings of ${service}`,
        sources,
        async (node) => asList(await this.#file(node, id), id),
      );
      this.store.putList(list);
    }
    if (list.service === service) return list;
    throw new CellError("INVALID_ARGUMENT", `fetching the settings of ${service}: they are those of ${list.service}`);
  }

  /** Returns an envelope, fetching it if needed. This node may be unable to decrypt it. Throws like `package`. */
  async envelope(service: string, id: string, sources: readonly Reader[]): Promise<Envelope> {
    const envelope = this.store.envelope(id);
    if (envelope === undefined) {
      return await this.#fromAny(`the settings of ${service}`, sources, (node) => this.copyOf(node, id));
    }
    this.store.touch(id);
    return envelope;
  }

  /**
   * Asks `sources` in turn to wrap the envelope's key for this node. Returns whether this node can now decrypt the
   * envelope.
   */
  async opensEnvelope(envelope: Envelope, sources: readonly Reader[]): Promise<boolean> {
    if (envelope.open(this.key) !== undefined) return true;
    const readers = new Set(envelope.readers.map(({ id }) => id));
    for (const { id } of sources.toSorted((a, b) => Number(readers.has(b.id)) - Number(readers.has(a.id)))) {
      const copy = await this.copyOf(id, envelope.id).catch(unlessDiskIsFull);
      if (copy?.open(this.key) !== undefined) return true;
    }
    return false;
  }

  /**
   * Fetches `node`'s copy of an envelope, merges its readers into the local copy and returns the result; undefined if
   * `node` has no copy.
   */
  async copyOf(node: string, id: string): Promise<Envelope | undefined> {
    const copy = asEnvelope(await this.#file(node, id), id);
    return copy && this.merge(copy);
  }

  /** Stores an envelope, or merges its readers into the local copy. Returns the result. */
  merge(copy: Envelope): Envelope {
    const own = this.store.envelope(copy.id);
    if (own === undefined || own.merge(copy, this.key)) this.store.putEnvelope(own ?? copy);
    return own ?? copy;
  }

  async #download(sha256: string, sources: readonly Reader[], base: string | undefined): Promise<void> {
    if (await this.packages.isWhole(sha256)) return;
    await this.#fromAny(`the package ${sha256.slice(0, 12)}`, sources, async (node) => {
      const isStored = base !== undefined && await this.#downloadChanges(sha256, base, node);
      if (!isStored) await this.packages.store(sha256, this.cluster.peer(node).keptPackage(sha256));
      return true;
    });
  }

  /** Returns false if either node lacks an intact copy of `base`. */
  async #downloadChanges(sha256: string, base: string, node: string): Promise<boolean> {
    try {
      await this.packages.store(sha256, this.cluster.peer(node).keptChanges(sha256, base), base);
      return true;
    } catch (thrown) {
      // The whole package would fail in the same way.
      if (["UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED"].includes(toCellError(thrown).code)) throw thrown;
      return false;
    }
  }

  #file(node: string, id: string): Promise<Uint8Array> {
    return this.cluster.peer(node).sealedFile(id);
  }

  async #fromAny<T>(
    what: string,
    sources: readonly Reader[],
    ask: (node: string) => Promise<T | undefined>,
  ): Promise<T> {
    const failures: string[] = [];
    for (const { id, name } of sources) {
      try {
        const found = await ask(id);
        if (found !== undefined) return found;
      } catch (thrown) {
        unlessDiskIsFull(thrown);
        const { code, message } = toCellError(thrown);
        if (code !== "NOT_FOUND") failures.push(`${name}: ${message}`);
      }
    }
    const why = failures.length === 0 ? "" : ` (${abridged(failures, NAMED_MAX).join("; ")})`;
    throw new CellError("UNAVAILABLE", `fetching ${what}: no node that answers has a copy${why}`, { retryable: true });
  }
}

/**
 * Rethrows a disk-full error, which asking another node would not fix. A busy node uses the same code, but marks it
 * retryable.
 */
function unlessDiskIsFull(thrown: unknown): undefined {
  const error = toCellError(thrown);
  if (error.code === "RESOURCE_EXHAUSTED" && !error.retryable) throw error;
  return undefined;
}
