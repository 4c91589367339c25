/**
 * Signed values and addresses in a Kademlia network that speaks BitTorrent's Mainline protocol. Keys of authors are written
 * "ed25519:" and 64 hexadecimal digits; hashes are 40 hexadecimal digits.
 */

/** Text or bytes. A read returns the type that was stored. */
export type Value = string | Uint8Array;

/** A value to store, with its options. */
export interface StoreRequest {
  /** The name under which the value is stored. Without a key, the value is immutable and is found by its hash. */
  key?: string;
  /** The value to store, up to 256 KiB. Above 996 bytes it is stored in chunks. */
  value: Value;
  /** The time until the value is removed. @default this node republishes the value for as long as it runs */
  ttl_secs?: number;
  /** Writes only if this is the current sequence number; 0 if there must be no value. */
  cas?: number;
  /** Fails if the value does not fit into one DHT item, instead of splitting it into chunks. */
  single?: boolean;
  /** Leaves the author out of the key's list of authors, so that readers have to name it. */
  unlisted?: boolean;
  /** Uses the key itself as the item's salt, instead of its SHA-1. This makes `unlisted` the default. */
  plain_salt?: boolean;
  /** An Ed25519 key (PKCS#8 PEM) to sign with. It is not kept. @default the node's DHT key */
  private_key?: string;
}

/** The result of `store`. */
export interface Stored {
  /** The value's address in the DHT. Pass it to `get` to read an immutable value. */
  hash: string;
  author?: string;
  seq?: number;
  /** The number of nodes that store the value, including this node: 20 if the network has enough nodes. */
  copies: number;
  chunks: number;
}

/** Selects a mutable value by `key`, or an immutable value by `hash`. */
export interface Wanted {
  key?: string;
  /**
   * The public key of the value's author. @default this node, or if it has not written `key`, the only author listed
   * for `key`
   */
  author?: string;
  hash?: string;
  /**
   * Uses `key` itself as the DHT item's salt, instead of its SHA-1. Set it to read items that programs other than Cell
   * have stored.
   */
  plain_salt?: boolean;
}

/** A value whose signature or hash was checked. */
export interface Found {
  /** The stored value. A list, dictionary or integer that another program stored is returned bencoded. */
  value: Value;
  hash: string;
  author?: string;
  seq?: number;
}

/** One step of a lookup. */
export interface Step {
  /**
   * The kind of step. "probe" is a query for nodes beside the target. The lookup ends with one "closest" step for each
   * of the nearest nodes.
   */
  kind: "ask" | "probe" | "answer" | "slow" | "fail" | "closest";
  at_ms: number;
  node: string;
  address: string;
  /** Leading bits that the node's id has in common with the target. */
  shared_bits: number;
  hop?: number;
  path?: number;
  /** How many nodes an answer names. */
  nodes?: number;
  has_value?: boolean;
}

/** One socket, which is one node of the network. */
export interface SocketStats {
  id: string;
  /** The HOST:PORT on which the socket listens. */
  listen: string;
  /** The socket's address as other nodes see it. */
  address?: string;
  /** The socket's UDP implementation: "runtime" for Bun's own, or "uring" for io_uring. */
  udp: string;
  /** The number of nodes in each bucket, farthest bucket first. */
  buckets: number[];
}

/** A bucket of a histogram. The last bucket has no upper bound. */
export interface Bar {
  up_to?: number;
  count: number;
}

/** The node's state, and its counters since it started. */
export interface Stats {
  /** The node's DHT key. */
  key: string;
  is_read_only: boolean;
  sockets: SocketStats[];
  /** The port that the router forwards, such as "203.0.113.7:9045 by PCP". */
  mapping?: string;
  /** The addresses, as "relay:HOST:PORT", through which other clusters reach public services. */
  relays: string[];
  /** The number of nodes in the routing tables. */
  nodes: number;
  /** The number of items that this node stores for the network. */
  items: number;
  peers: number;
  /** The number of values and announcements that this node republishes. */
  published: number;
  traffic: {
    packets_in: number;
    packets_out: number;
    bytes_in: number;
    bytes_out: number;
    served: number;
    refused: number;
    malformed: number;
    limited: number;
    banned: number;
    timeouts: number;
  };
  lookups: { count: number; hops: Bar[]; times_ms: Bar[] };
}

/** Stores a value at the 20 nearest nodes. Throws FAILED_PRECONDITION if `cas` does not match. */
export declare function store(request: StoreRequest): Promise<Stored>;

/**
 * Returns the newest value, or null if there is none. Throws FAILED_PRECONDITION if several authors have the key and
 * the request names none, and UNAVAILABLE if this node has no copy and no other node answers.
 */
export declare function get(request: Wanted): Promise<Found | null>;

/**
 * Streams the current value and each change, with null for no value. Polls the network every `interval_secs` (default
 * 5).
 */
export declare function watch(request: Wanted & { interval_secs?: number }): AsyncGenerator<Found | null, void, void>;

/** Removes the value of a key, or stops republishing an immutable value. Returns false if there was no value. */
export declare function remove(
  request: { key?: string; hash?: string; plain_salt?: boolean; private_key?: string },
): Promise<boolean>;

/**
 * Announces this machine as a provider of `key` at `port` (default: the DHT's port), and repeats that every 15 minutes.
 * `key` is an info-hash; any other text is hashed with SHA-1.
 */
export declare function announce(
  request: { key: string; port?: number; ttl_secs?: number },
): Promise<{ info_hash: string; copies: number }>;

/** Stops announcing a key. Other nodes forget it within 35 minutes. Returns false if it was not announced. */
export declare function withdraw(request: { key: string }): Promise<boolean>;

/** Returns the HOST:PORT of each provider that has announced a key. Announcements are not authenticated. */
export declare function providers(request: { key: string }): Promise<string[]>;

/** Looks up the nodes nearest to a value's hash, and streams each step. */
export declare function lookup(request: Wanted): AsyncGenerator<Step, void, void>;

/** Joins a network through these nodes, each given as HOST:PORT. Throws UNAVAILABLE if none answers. */
export declare function join(request: { addresses: string[] }): Promise<{ nodes: number }>;

/**
 * Makes the calling service public until this call ends, and relays connections to it from the clusters with these
 * keys. A service with `public = true` in cell.toml makes this call automatically.
 */
export declare function expose(request: { clusters: string[] }): AsyncGenerator<boolean, void, void>;

/** Returns the node's state and counters. */
export declare function stats(): Promise<Stats>;
