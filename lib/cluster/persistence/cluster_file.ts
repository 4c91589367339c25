import { statSync } from "node:fs";
import { CellError, orElse, SECOND, toCellError } from "../../base/mod.ts";
import { readJson, writeJson } from "../../host/home/mod.ts";

/** The maximum size of the file. Cell never writes a larger one. */
const FILE_BYTES_MAX = 1024 * 1024;
const FORMAT = 1;
/**
 * The delay before changes from `note` are written. A write syncs the disk twice, and gossip makes many changes a
 * second.
 */
const NOTE_MS = 1 * SECOND;
/** The delay before a failed write is retried, as on a full disk. */
const NOTE_AGAIN_MS = 30 * SECOND;

/** A token that was made on this node, without its secret. */
export interface StoredToken {
  readonly id: string;
  /** The hash of the token's secret, in base64. */
  readonly secretHash: string;
  /** The key that encrypts a joining machine's LAN search, derived from the secret, in base64. */
  readonly seekKey: string;
  /** When the token expires, in milliseconds since 1970. */
  readonly expiresAtMs: number;
  readonly usesLeft: number;
}

/** How this node's membership ended: it left, or it was removed. Empty if it has not ended. */
export type Departure = "" | "left" | "removed";

/** The cluster state that a node persists, apart from its keys and certificates. */
export interface ClusterMemory {
  /** The id of the cluster that this state belongs to; empty before the node's first cluster. */
  readonly cluster: string;
  /** Whether the node listens to the network. */
  readonly network: boolean;
  /** How this node's last membership ended; empty while it lasts, and before the first. */
  readonly departure: Departure;
  readonly tokens: readonly StoredToken[];
  /** The ports on which this node last listened, which other nodes remember; 0 if it never has. */
  readonly nodePort: number;
  readonly gossipPort: number;
  /** The last known gossip addresses of other nodes, in the gossip module's format. */
  readonly contacts: readonly string[];
  /** The encoded keys for gossip datagrams, in base64; empty if there are none yet. */
  readonly gossipKeys: string;
  /** The signed revocations of removed nodes, in base64. */
  readonly revocations: string;
}

const NOTHING: ClusterMemory = {
  cluster: "",
  network: false,
  departure: "",
  tokens: [],
  nodePort: 0,
  gossipPort: 0,
  contacts: [],
  gossipKeys: "",
  revocations: "",
};

/** The content of `cluster.json`. */
interface Document {
  readonly memory: ClusterMemory;
  /** The state prepared by a join. It replaces `memory` once this node's identity belongs to the new cluster. */
  readonly next: ClusterMemory | undefined;
}

/**
 * `keys/cluster.json`: the cluster state that a node keeps across restarts. The file is replaced atomically, and a
 * change survives a power loss once `update` has returned.
 *
 * The node's identity is in another file. A joining machine first writes its new state here with `prepare`, then
 * replaces its identity, and then calls `settle`. After a crash at any step, the state that matches the identity
 * applies.
 */
export class ClusterFile {
  #document: Document | undefined;
  /** The timer of the pending write; set while changes from `note` are unwritten. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isTold = false;

  constructor(private readonly path: string, private readonly log: (line: string) => void = () => {}) {}

  /**
   * The stored state, read on first use. Throws FAILED_PRECONDITION, with the file name and advice, if the file is
   * unusable.
   */
  get memory(): ClusterMemory {
    return this.#read().memory;
  }

  /** Whether joining a cluster was interrupted between `prepare` and `settle`. */
  get isUnsettled(): boolean {
    return this.#read().next !== undefined;
  }

  /** Applies `change` durably. Throws FAILED_PRECONDITION or RESOURCE_EXHAUSTED, in which case nothing has changed. */
  update(change: Partial<ClusterMemory>): void {
    const { memory, next } = this.#read();
    this.#write({ memory: { ...memory, ...change }, next });
  }

  /** Applies `change` in memory now, and writes it to disk soon. A failed write is logged and retried. */
  note(change: Partial<ClusterMemory>): void {
    const { memory, next } = this.#read();
    this.#document = { memory: { ...memory, ...change }, next };
    this.#writeAfter(NOTE_MS);
  }

  /** Writes pending changes from `note` now. Throws like `update`, in which case they stay pending. */
  flush(): void {
    if (this.#timer !== undefined) this.#write(this.#read());
  }

  /** Durably stores the state that will apply once this node belongs to `change.cluster`. Throws like `update`. */
  prepare(change: Partial<ClusterMemory> & Pick<ClusterMemory, "cluster">): void {
    const { memory } = this.#read();
    const { nodePort, gossipPort } = memory;
    this.#write({ memory, next: { ...NOTHING, nodePort, gossipPort, ...change } });
  }

  /**
   * Confirms that this node belongs to `cluster`, and applies the state prepared for it. Discards any state of other
   * clusters, except the ports and the network flag. Throws like `update`.
   */
  settle(cluster: string): void {
    const { memory, next } = this.#read();
    if (memory.cluster === cluster && next === undefined) return;
    this.#write({ memory: settled(memory, next, cluster), next: undefined });
  }

  #read(): Document {
    return this.#document ??= read(this.path);
  }

  #write(document: Document): void {
    const { memory, next } = document;
    writeJson(this.path, { format: FORMAT, ...memory, ...(next && { next }) }, { isIndented: true });
    this.#document = document;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isTold = false;
  }

  #writeAfter(delayMs: number): void {
    this.#timer ??= setTimeout(() => this.#writeOrTell(), delayMs);
    this.#timer.unref();
  }

  #writeOrTell(): void {
    try {
      this.#write(this.#read());
    } catch (error) {
      if (!this.#isTold) this.log(`error: ${toCellError(error).message}. It is tried again until it succeeds.`);
      this.#isTold = true;
      this.#timer = undefined;
      this.#writeAfter(NOTE_AGAIN_MS);
    }
  }
}

function settled(memory: ClusterMemory, next: ClusterMemory | undefined, cluster: string): ClusterMemory {
  if (next?.cluster === cluster) return next;
  if (memory.cluster === cluster || memory.cluster === "") return { ...memory, cluster };
  const { network, nodePort, gossipPort } = memory;
  return { ...NOTHING, cluster, network, nodePort, gossipPort };
}

function read(path: string): Document {
  const onDamage = (error: Error): never => {
    throw unusable(path, error.message, error);
  };
  if (orElse(() => statSync(path).size, 0) > FILE_BYTES_MAX) {
    throw unusable(path, `expected at most ${FILE_BYTES_MAX} bytes`);
  }
  return readJson(path, (document: { [key: string]: unknown }) => {
    const { format, next } = document;
    if (format !== FORMAT) throw new Error(`expected format ${FORMAT}, found ${JSON.stringify(format)}`);
    return { memory: checked(document), next: next === undefined ? undefined : checked(next) };
  }, { onDamage }) ?? { memory: NOTHING, next: undefined };
}

function checked(document: unknown): ClusterMemory {
  const { cluster, network, departure = "", tokens, nodePort, gossipPort, contacts, gossipKeys, revocations } =
    document as { [key: string]: unknown };
  if (!isText(cluster)) throw new Error("cluster: expected text");
  if (typeof network !== "boolean") throw new Error("network: expected true or false");
  if (!isDeparture(departure)) throw new Error('departure: expected "", "left" or "removed"');
  if (!isText(gossipKeys)) throw new Error("gossipKeys: expected text");
  if (!isText(revocations)) throw new Error("revocations: expected text");
  return {
    cluster,
    network,
    departure,
    nodePort: portOf("nodePort", nodePort),
    gossipPort: portOf("gossipPort", gossipPort),
    gossipKeys,
    revocations,
    tokens: listOf("tokens", tokens, isToken),
    contacts: listOf("contacts", contacts, isText),
  };
}

function listOf<T>(key: string, value: unknown, isElement: (element: unknown) => element is T): T[] {
  if (Array.isArray(value) && value.every(isElement)) return value;
  throw new Error(`${key}: the value is not valid`);
}

function portOf(key: string, value: unknown): number {
  if (typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= 65_535) return value;
  throw new Error(`${key}: expected a port`);
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

function isDeparture(value: unknown): value is Departure {
  return value === "" || value === "left" || value === "removed";
}

function isToken(value: unknown): value is StoredToken {
  if (typeof value !== "object" || value === null) return false;
  const { id, secretHash, seekKey, expiresAtMs, usesLeft } = value as { [key: string]: unknown };
  return isText(id) && isText(secretHash) && isText(seekKey) && typeof expiresAtMs === "number" &&
    Number.isInteger(usesLeft);
}

function unusable(path: string, why: string, cause?: unknown): CellError {
  const advice =
    "Remove it: the node forgets its tokens and the other members, and joins its cluster again with cell join.";
  return new CellError("FAILED_PRECONDITION", `reading ${path}: ${why}. ${advice}`, { cause });
}
