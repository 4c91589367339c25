import { KIB, MIB, MINUTE, MS, SECOND } from "../../base/mod.ts";
import { EXCHANGE_BYTES_MAX, EXCHANGE_TIMEOUT_MS } from "../gossip/mod.ts";
import { NODE_REQUEST_BYTES_MAX, PUBLIC_KEY_BYTES, ROOTS_BYTES_MAX } from "../../net/identity/mod.ts";
import { ERROR_PAGE_BYTES_MAX } from "../../service/proxy_protocol/mod.ts";
import { BACKUP_METHODS } from "./backup_methods.ts";
import type { PeerMethod } from "./peer_method.ts";

/**
 * The window of a stream that carries one agent's requests to another, which include the copies of data. It fills a line
 * of 100 Mbit/s and 150 ms.
 */
export const TUNNEL_WINDOW_BYTES: number = 2 * MIB;
/** The maximum size of one file of a service's encrypted variables or secrets. */
export const SEALED_FILE_BYTES_MAX = 1 * MIB;
/** The maximum number of processes in an answer to `outdated`. */
const OUTDATED_MAX = 16;
/**
 * The maximum number of TLS certificate records on a node. Each host name has two, plus one for each node that has
 * ordered a certificate for it.
 */
export const CERTIFICATE_RECORDS_MAX = 8192;
/** The maximum number of certificate records in one call. */
export const CERTIFICATE_BATCH_MAX = 16;
/** The maximum number of calling services that a node tracks for one API version (species) of a service. */
export const SPECIES_CALLERS_MAX = 128;

const bytes = (maxLength: number) => ({ kind: "bytes", maxLength } as const);
const text = (maxLength: number) => ({ kind: "string", maxLength } as const);
const boolean = { kind: "boolean" } as const;
const count = { kind: "number", minimum: 0, maximum: Number.MAX_SAFE_INTEGER } as const;
const name = text(128);
const paths = (maxItems: number) => ({ kind: "array", items: text(4 * KIB), maxItems } as const);
const piece = bytes(256 * KIB);
const pipe = { name: "bytes", type: piece, stream: true } as const;
const eventBytes = bytes(12 * MIB);
const roots = {
  kind: "object",
  properties: { digest: { type: text(32) }, list: { type: bytes(ROOTS_BYTES_MAX) } },
} as const;
const recordKey = text(1 * KIB);
const recordVersion = { key: { type: recordKey }, version: { type: name } } as const;
const certificateRecords = {
  kind: "array",
  items: { kind: "object", properties: { ...recordVersion, json: { type: text(512 * KIB) } } },
  maxItems: CERTIFICATE_BATCH_MAX,
} as const;
const sessionHeader = {
  kind: "object",
  properties: {
    session: { type: name },
    dataId: { type: name },
    history: { type: count },
    epoch: { type: count },
    fence: { type: count },
    startChecksum: { type: name },
  },
} as const;
const sessionParams = [{ name: "service", type: name }, { name: "header", type: sessionHeader }] as const;
const tableParams = [{ name: "format", type: count }, { name: "digests", type: piece }] as const;
const failover = {
  kind: "object",
  properties: {
    copy: { type: name },
    epoch: { type: count },
    from: { type: { kind: "object", properties: { epoch: { type: count }, counter: { type: count } } } },
  },
} as const;
const historyPoint = {
  kind: "object",
  properties: { history: { type: count }, epoch: { type: count }, counter: { type: count }, checksum: { type: name } },
} as const;
const speciesCalls = {
  kind: "object",
  properties: {
    species: { type: name },
    up: { type: count },
    calls: { type: count },
    errors: { type: count },
    callers: {
      type: {
        kind: "array",
        items: { kind: "object", properties: { service: { type: name }, agoMs: { type: count } } },
        maxItems: SPECIES_CALLERS_MAX,
      },
    },
  },
} as const;
const serviceCalls = {
  kind: "object",
  properties: { watchedMs: { type: count }, species: { type: { kind: "array", items: speciesCalls, maxItems: 16 } } },
} as const;
const copyMessage = {
  kind: "object",
  properties: {
    session: { type: name },
    changes: { type: bytes(2 * MIB) },
    isCompressed: { type: boolean },
    counter: { type: count },
    checksum: { type: name },
    isInSync: { type: boolean },
  },
} as const;

/** Every method between agents. A call to an agent older than `since` throws NOT_FOUND: see `peerClient`. */
export const PEER_METHODS = {
  /** Merges the caller's gossip state, and returns the parts of this node's state that the caller lacks. */
  exchange: {
    isGossip: true,
    from: "agent",
    params: [{ name: "request", type: bytes(EXCHANGE_BYTES_MAX) }],
    result: bytes(EXCHANGE_BYTES_MAX),
    idempotent: true,
    timeoutMs: EXCHANGE_TIMEOUT_MS,
  },
  /** Confirms that this node is alive. An agent calls it when its datagrams get no answer. */
  probe: {
    isGossip: true,
    from: "agent",
    params: [],
    result: boolean,
    idempotent: true,
    timeoutMs: 5 * SECOND,
    isInstant: true,
  },
  /** The signed coordinates that this node knows, its own included. */
  coordinates: {
    from: "agent",
    params: [],
    result: { kind: "array", items: bytes(256), maxItems: 10_001 },
    idempotent: true,
    timeoutMs: 10 * SECOND,
  },

  /** Whether a service is deployed here, even if no instance runs now. Throws FAILED_PRECONDITION if it is stopped. */
  has: {
    from: "agent",
    params: [{ name: "service", type: name }],
    result: boolean,
    idempotent: true,
    timeoutMs: 500 * MS,
    isInstant: true,
  },
  /**
   * Whether a service counts as untrusted here: it was installed from a registry, or its sandbox shows only its own
   * files.
   */
  isUntrusted: {
    from: "agent",
    params: [{ name: "service", type: name }],
    result: boolean,
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },
  /** Starts an instance of a sleeping service. Returns false if the service is not deployed here. */
  wake: { from: "agent", params: [{ name: "service", type: name }], result: boolean, idempotent: true },
  /**
   * Starts an instance of one API version (species) of a service. Returns false if this node does not have that
   * version.
   */
  wakeSpecies: {
    from: "agent",
    params: [{ name: "service", type: name }, { name: "species", type: name }],
    result: boolean,
    idempotent: true,
  },
  /** Returns the call statistics of this node's instances of a service, while it has old species or a canary. */
  serviceCalls: {
    from: "agent",
    params: [{ name: "service", type: name }],
    result: serviceCalls,
    idempotent: true,
    timeoutMs: 3 * SECOND,
  },
  /** Returns, as JSON, the API schema whose fingerprint is `species`; empty if this node does not have it. */
  speciesSchema: {
    from: "agent",
    params: [{ name: "species", type: name }],
    result: text(4 * MIB),
    idempotent: true,
    timeoutMs: 10 * SECOND,
  },

  /**
   * Renews the calling node's certificate, which only an authority can do. Returns the new certificate and its chain of
   * issuers as PEM.
   */
  renew: {
    from: "agent",
    params: [{ name: "request", type: bytes(NODE_REQUEST_BYTES_MAX) }],
    result: text(16 * KIB),
    idempotent: true,
    timeoutMs: 10 * SECOND,
  },
  /** Merges the caller's list of the cluster's root keys. Returns this node's list if the digests still differ. */
  roots: {
    isGossip: true,
    from: "agent",
    params: [{ name: "message", type: roots }],
    result: roots,
    idempotent: true,
    timeoutMs: EXCHANGE_TIMEOUT_MS,
  },
  /** Makes the key that this node will hold as an authority, and returns its public half. */
  holderKey: { from: "manager", params: [], result: bytes(PUBLIC_KEY_BYTES), timeoutMs: 10 * SECOND },
  /** Always empty. Cell 0.4.0 asks for the processes that know one root key only, before its first promotion. */
  outdated: {
    from: "agent",
    params: [],
    result: { kind: "array", items: name, maxItems: OUTDATED_MAX },
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },

  /** Performs one step of the anti-entropy exchange that syncs the service scheduler's records. */
  records: {
    from: "agent",
    params: [{ name: "request", type: bytes(2 * MIB) }],
    result: bytes(2 * MIB),
    idempotent: true,
    timeoutMs: 10 * SECOND,
  },
  /** Fetches a release's package and settings from the caller, and stores them. `settings` is empty if the release has none. */
  holdLoad: {
    from: "manager",
    params: [{ name: "service", type: name }, { name: "sha256", type: name }, { name: "settings", type: name }],
    result: { kind: "undefined" },
    idempotent: true,
    // Long enough to send 256 MiB over a residential uplink. For more, the caller repeats the call.
    timeoutMs: 10 * MINUTE,
    isTimeoutInSchema: true,
  },
  /** The archive of a service's package. Throws NOT_FOUND if this node does not have it. */
  keptPackage: {
    from: "agent",
    params: [{ name: "sha256", type: name }],
    result: bytes(1 * MIB),
    resultStream: true,
  },
  /** Like `keptPackage`, without the files that are the same in the package `base`. This node must have both. */
  keptChanges: {
    from: "agent",
    params: [{ name: "sha256", type: name }, { name: "base", type: name }],
    result: bytes(1 * MIB),
    resultStream: true,
  },
  /** The `[cell.http] error_page` of a service's newest release on this node; empty if it has none. */
  errorPage: {
    from: "agent",
    params: [{ name: "service", type: name }],
    result: bytes(ERROR_PAGE_BYTES_MAX),
    idempotent: true,
  },
  /** A blob of an image, from an offset on. Throws NOT_FOUND if this node does not have all of it. */
  imageBlob: {
    from: "agent",
    params: [{ name: "digest", type: name }, { name: "offset", type: count }],
    result: bytes(1 * MIB),
    resultStream: true,
  },
  /** Whether the limited ssh key with this fingerprint has proved on this node that it has a document of an image. */
  hasImageProof: {
    since: "0.5.0",
    from: "agent",
    params: [{ name: "key", type: name }, { name: "digest", type: name }],
    result: boolean,
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },
  /**
   * Returns a file of a service's encrypted settings; empty if this node lacks it. If the caller may read the settings,
   * the file includes a key for it.
   */
  sealedFile: {
    from: "agent",
    params: [{ name: "id", type: name }],
    result: bytes(SEALED_FILE_BYTES_MAX),
    idempotent: true,
    timeoutMs: 10 * SECOND,
    isTimeoutInSchema: true,
  },
  /**
   * Returns the variables and secrets of a node's own service here, encrypted for the caller; empty for any other
   * service.
   */
  takeoverSettings: {
    from: "manager",
    params: [{ name: "service", type: name }],
    result: bytes(SEALED_FILE_BYTES_MAX),
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },
  /**
   * Searches a service's folder, and returns the path of one data file, or none. `disposable` replaces the patterns of
   * the running release, unless it is empty.
   */
  dataFiles: {
    since: "0.5.0",
    from: "manager",
    params: [{ name: "service", type: name }, { name: "disposable", type: paths(64) }],
    result: paths(1),
    idempotent: true,
    timeoutMs: 1 * MINUTE,
  },
  /**
   * Takes, renews or releases the lease that locks an application for one command. Returns the name of the node through
   * which another command holds it, or "".
   */
  leaseApp: {
    from: "manager",
    params: [{ name: "app", type: name }, { name: "token", type: name }, { name: "isWanted", type: boolean }],
    result: name,
    idempotent: true,
    isLease: true,
    timeoutMs: 5 * SECOND,
  },
  /**
   * Streams an item of the package registry, such as "packages/HASH". Throws NOT_FOUND if this node does not offer it.
   */
  lend: { from: "agent", params: [{ name: "item", type: name }], result: piece, resultStream: true },

  /**
   * Returns the versions of this node's TLS certificate records, to managers only. Throws NOT_FOUND unless this node
   * has a public gateway.
   */
  certificateVersions: {
    from: "agent",
    params: [],
    result: { kind: "array", items: { kind: "object", properties: recordVersion }, maxItems: CERTIFICATE_RECORDS_MAX },
    idempotent: true,
    timeoutMs: 2 * SECOND,
  },
  /** Merges the caller's certificate records, and returns those with the wanted keys. They contain private keys. */
  exchangeCertificates: {
    from: "manager",
    params: [
      { name: "records", type: certificateRecords },
      { name: "wanted", type: { kind: "array", items: recordKey, maxItems: CERTIFICATE_BATCH_MAX } },
    ],
    result: certificateRecords,
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },

  /** Returns the versions of the certificate records that this node keeps for a new public node. Any node answers. */
  spareCertificateVersions: {
    since: "0.5.0",
    from: "manager",
    params: [],
    result: { kind: "array", items: { kind: "object", properties: recordVersion }, maxItems: CERTIFICATE_RECORDS_MAX },
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },
  /** Like `exchangeCertificates`, for a node that need not be public. */
  exchangeSpareCertificates: {
    since: "0.5.0",
    from: "manager",
    params: [
      { name: "records", type: certificateRecords },
      { name: "wanted", type: { kind: "array", items: recordKey, maxItems: CERTIFICATE_BATCH_MAX } },
    ],
    result: certificateRecords,
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },
  /** Deletes this node's certificate records. Returns false if it keeps them, because it is public. */
  dropSpareCertificates: {
    since: "0.5.0",
    from: "manager",
    params: [],
    result: boolean,
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },

  /** Merges the caller's state of `cell notify`, and returns this node's. Both are JSON, and contain the URLs. */
  exchangeNotify: {
    from: "manager",
    params: [{ name: "json", type: text(1 * MIB) }],
    result: text(1 * MIB),
    idempotent: true,
    timeoutMs: 4 * SECOND,
  },

  /**
   * Starts replicating a service's data from the caller to this node. The caller knows changes up to `format`. Streams one
   * byte with the format of the session's changes, the id of this node's copy, and then its file table in pieces. With
   * the `digests` of a similar table, only the difference from it follows.
   */
  openCopyAs: {
    from: "manager",
    params: [...sessionParams, ...tableParams],
    result: piece,
    resultStream: true,
  },
  /** Like `openCopyAs`, with the data's last failovers. They show a former owner whether the caller lacks answered writes. */
  openCopyAfter: {
    from: "manager",
    params: [...sessionParams, ...tableParams, {
      name: "failovers",
      type: { kind: "array", items: failover, maxItems: 16 },
    }],
    result: piece,
    resultStream: true,
  },
  /** Returns how far this node's copy of a service's data has come, if it is complete. It may first read all files. */
  copyPoint: {
    from: "manager",
    params: [{ name: "service", type: name }],
    result: { kind: "array", items: historyPoint, maxItems: 1 },
    timeoutMs: 10 * MINUTE,
  },
  /** Sets all files of this node's copy aside, if they have this checksum. */
  keepCopyHistory: {
    from: "manager",
    params: [{ name: "service", type: name }, { name: "checksum", type: name }],
    result: { kind: "undefined" },
    timeoutMs: 10 * MINUTE,
  },
  /**
   * Applies one piece of a batch of changes to this node's copy of a service's data. The last piece is answered when
   * the batch is on disk, which takes long for a whole folder. Several calls may be in flight, and this node applies a
   * session's pieces by their numbers, from 0.
   * `base` must be the checksum of the session's previous batch, or empty in the first.
   */
  sendPiece: {
    from: "manager",
    params: [
      { name: "service", type: name },
      { name: "message", type: copyMessage },
      { name: "number", type: count },
      { name: "base", type: name },
    ],
    result: { kind: "undefined" },
    timeoutMs: 10 * MINUTE,
  },

  ...BACKUP_METHODS,

  /** A query about events. `lib/events` defines the encoding, and answers queries about dead letters to managers only. */
  askEvents: {
    from: "agent",
    params: [{ name: "question", type: text(32) }, { name: "argument", type: eventBytes }],
    result: eventBytes,
    timeoutMs: 5 * SECOND,
  },
  /** Delivers a stream of events to the instances of this node, and returns the outcome of each. */
  eventLine: {
    from: "agent",
    params: [{ name: "requests", type: eventBytes, stream: true }],
    result: eventBytes,
    resultStream: true,
  },

  /** Forwards bytes between the caller and an instance or the agent of this node. The two ends encrypt them. */
  relay: {
    from: "member",
    params: [{ name: "instance", type: name }, pipe],
    result: piece,
    resultStream: true,
  },
  /** Forwards a `relay` call to a node that has a reverse tunnel to this one. */
  pass: {
    from: "member",
    params: [{ name: "node", type: name }, { name: "instance", type: name }, pipe],
    result: piece,
    resultStream: true,
  },
  /** Whether the caller is evidently behind NAT. */
  isBehindRouter: {
    from: "agent",
    params: [],
    result: boolean,
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },
  /** Whether a new connection from this node gets to the caller, which listens at `addresses` and `port`. */
  reachBack: {
    from: "agent",
    params: [{ name: "addresses", type: { kind: "array", items: name, maxItems: 8 } }, { name: "port", type: count }],
    result: boolean,
    timeoutMs: 5 * SECOND,
  },
  /** Opens a reverse tunnel, over which this agent calls the caller's methods. */
  tether: {
    from: "agent",
    params: [pipe],
    result: piece,
    resultStream: true,
    windowBytes: TUNNEL_WINDOW_BYTES,
  },
  /** Carries the bytes of the caller's reverse tunnel for a while, on another connection. */
  bypass: {
    from: "agent",
    params: [pipe],
    result: piece,
    resultStream: true,
    windowBytes: TUNNEL_WINDOW_BYTES,
  },
  /**
   * Announces that the calling agent is about to restart. This agent tells the clients that it relays to that node to
   * start no more calls.
   */
  dismissCallers: {
    from: "agent",
    params: [],
    result: boolean,
    idempotent: true,
    timeoutMs: 2 * SECOND,
  },
  /** Connects a command on the calling node to this agent's methods, as for `--on`. */
  agent: { from: "manager", params: [pipe], result: piece, resultStream: true },
} as const satisfies Record<string, PeerMethod>;
