import { CellError, formatPublicKey, MINUTE, notStartedError, PORT_MAX, SECOND, toCellError } from "../../base/mod.ts";
import type { KeyPair } from "../../net/identity/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { addressText, type Id, isNewer, type Item, targetOf, toBinary, toHex } from "../core/mod.ts";
import {
  Bootstrapper,
  type BootstrapSource,
  CRYPTOGRAPHY,
  type MultihomedDht,
  parseBootstrapNode,
  resolveAll,
  utf8Of,
} from "../network/mod.ts";
import { networkStats } from "./network_stats.ts";
import { copiesOf, hashIn, locationOf, RepublishList, ttlMsOf, ValueReader, ValueWriter } from "../values/mod.ts";
import type * as Api from "../role_api.ts";
import { tracedLookup } from "./traced_lookup.ts";

const WATCH_INTERVAL_MS = 5 * SECOND;
/** The minimum poll interval of `watch`. Faster polling would exceed the storing nodes' rate limit per address. */
const WATCH_INTERVAL_MS_MIN = 1 * SECOND;
const WATCH_INTERVAL_MS_MAX = 60 * MINUTE;

/** The methods that `DhtService` implements: all except `expose`, which the role implements. */
type DhtApi = Omit<typeof Api, "expose">;
type Request<Method extends keyof DhtApi> = Parameters<DhtApi[Method]>[0];

/** The dependencies of `DhtService`, other than its sockets. */
export interface DhtServiceOptions {
  readonly key: KeyPair;
  readonly sources: readonly BootstrapSource[];
  /** Where publications are saved. @default nowhere */
  readonly publicationsFile?: string;
  /** Returns the statistics that only the role has, unlike a command's temporary node. */
  roleStats?(): Pick<Api.Stats, "mapping" | "relays">;
  log(line: string): void;
  onClose?(): void;
}

/** Implements the methods of the service `dht`. It joins the network when constructed, and owns the sockets. */
export class DhtService implements DhtApi {
  readonly publications: RepublishList;
  /**
   * Writes values without waiting until the republish list is on disk. Use it for values that their owner writes again
   * after a restart.
   */
  readonly writer: ValueWriter;
  readonly #bootstrapper: Bootstrapper;
  readonly #reader: ValueReader;
  readonly #closed = new AbortController();

  constructor(readonly network: MultihomedDht, private readonly options: DhtServiceOptions) {
    const { key, sources, publicationsFile, log } = options;
    this.publications = new RepublishList(network, publicationsFile, log);
    this.#reader = new ValueReader(network, toBinary(key.publicKey));
    this.writer = new ValueWriter(network, this.publications, key, log);
    this.#bootstrapper = new Bootstrapper(network, sources);
    void this.#bootstrapper.enter().then(() => this.#closed.signal.aborted || this.publications.resume());
  }

  /** See `Bootstrapper.ready`. */
  ready(): Promise<void> {
    return this.#bootstrapper.ready();
  }

  async store(request: Api.StoreRequest): Promise<Api.Stored> {
    await this.ready();
    return await this.#saved(await this.writer.store(request));
  }

  async get(wanted: Api.Wanted): Promise<Api.Found | null> {
    await this.ready();
    return await this.#reader.resolve(await this.#reader.root(wanted));
  }

  async *watch({ interval_secs, ...wanted }: Request<"watch">): AsyncGenerator<Api.Found | null, void, void> {
    const askedMs = interval_secs === undefined ? WATCH_INTERVAL_MS : interval_secs * SECOND;
    const intervalMs = Math.min(Math.max(askedMs || 0, WATCH_INTERVAL_MS_MIN), WATCH_INTERVAL_MS_MAX);
    const signal = AbortSignal.any([this.#closed.signal, currentCall()?.signal ?? []].flat());
    const { changes } = this.writer;
    let shown: Item | undefined;
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      const seen = changes.count;
      await this.ready();
      try {
        const root = await this.#reader.root(wanted);
        // Ignore older versions: a lookup may reach only nodes that missed the last write.
        const hasChanged = root === undefined || shown === undefined
          ? root !== shown
          : root.key !== shown.key || isNewer(root, shown);
        if (isFirst || hasChanged) {
          yield await this.#reader.resolve(root);
          shown = root;
        }
      } catch (error) {
        // While no node answers, keep the last value.
        if (isFirst) throw error;
        unlessUnavailable(error);
      }
      await changes.after(seen, signal, intervalMs);
    }
    if (this.#closed.signal.aborted) throw new CellError("UNAVAILABLE", "this node of the DHT is stopping");
  }

  async remove(request: Request<"remove">): Promise<boolean> {
    await this.ready();
    return await this.#saved(await this.writer.remove(request));
  }

  async announce({ key, port, ttl_secs }: Request<"announce">): Promise<{ info_hash: string; copies: number }> {
    if (port !== undefined && !(Number.isInteger(port) && port >= 1 && port <= PORT_MAX)) {
      throw new CellError("INVALID_ARGUMENT", `port: expected 1 to ${PORT_MAX}, found ${port}`);
    }
    const ttlMs = ttlMsOf(ttl_secs);
    const infoHash = infoHashOf(key);
    const name = announcementName(infoHash);
    this.publications.assertHeadroom(name, 1);
    await this.ready();
    const written = await this.network.announce(infoHash, port ?? 0);
    // On a node without peers, do not fail although nobody stored the announcement. The node cannot store it itself
    // until it knows its own address, and announces again once another node appears.
    const copies = this.network.nodes === 0 && !this.network.sockets[0]!.node.isReadOnly
      ? written.copies
      : copiesOf(written);
    this.publications.set(
      name,
      { kept: [{ infoHash, port: port ?? 0 }], untilMs: ttlMs && Date.now() + ttlMs },
      copies,
    );
    return await this.#saved({ info_hash: toHex(infoHash), copies });
  }

  withdraw({ key }: Request<"withdraw">): Promise<boolean> {
    return this.#saved(this.publications.delete(announcementName(infoHashOf(key))));
  }

  async providers({ key }: Request<"providers">): Promise<string[]> {
    await this.ready();
    return (await this.network.peers(infoHashOf(key))).map(addressText).sort();
  }

  async *lookup(wanted: Api.Wanted): AsyncGenerator<Api.Step, void, void> {
    const location = locationOf(wanted, toBinary(this.options.key.publicKey));
    await this.ready();
    // If no author is given, trace the lookup of the value that `get` would return.
    const isAuthorOpen = wanted.key !== undefined && wanted.author === undefined;
    const root = isAuthorOpen ? await this.#reader.root(wanted).catch(unlessUnavailable) : undefined;
    yield* tracedLookup(
      this.network,
      root === undefined ? location : { ...location, target: targetOf(root, CRYPTOGRAPHY) },
    );
  }

  async join({ addresses }: Request<"join">): Promise<{ nodes: number }> {
    const bootstrapNodes = addresses.map((address) => parseBootstrapNode(address, "address"));
    if (await this.network.join(await resolveAll(bootstrapNodes)) === 0) throw noAnswer(bootstrapNodes);
    this.network.republish();
    return { nodes: this.network.nodes };
  }

  stats(): Promise<Api.Stats> {
    return Promise.resolve({
      key: formatPublicKey(this.options.key.publicKey),
      ...networkStats(this.network),
      ...this.options.roleStats?.() ?? { relays: [] },
      published: this.publications.size,
    });
  }

  /** Closes the service and its sockets. Calls in flight fail with UNAVAILABLE. */
  close(): void {
    this.#closed.abort();
    this.#bootstrapper.close();
    this.publications.close();
    this.network.close();
    this.options.onClose?.();
  }

  /** Returns `answer` once the publications are on disk, so that an acknowledged change survives a crash. */
  async #saved<T>(answer: T): Promise<T> {
    await this.publications.saved();
    return answer;
  }
}

/** Returns the error for when no bootstrap node answers. */
export function noAnswer(bootstrapNodes: readonly string[]): CellError {
  const advice =
    "cell dht stats shows there where it listens (UDP), and whether it has banned a sender for too many packets.";
  const message = `no node of a DHT answers at ${bootstrapNodes.join(", ")}. ${advice}`;
  return notStartedError("UNAVAILABLE", message, { retryable: false });
}

function unlessUnavailable(error: unknown): undefined {
  if (toCellError(error).code !== "UNAVAILABLE") throw error;
}

function infoHashOf(key: string): Id {
  return hashIn(key) ?? CRYPTOGRAPHY.sha1(utf8Of(key));
}

function announcementName(infoHash: Id): string {
  return `peer ${toHex(infoHash)}`;
}
