import { KIB, MIB, MINUTE, MS, SECOND } from "../../base/mod.ts";
import { EXCHANGE_BYTES_MAX, EXCHANGE_TIMEOUT_MS } from "../gossip/mod.ts";
import { NODE_REQUEST_BYTES_MAX, PUBLIC_KEY_BYTES, ROOTS_BYTES_MAX } from "../../net/identity/mod.ts";
import type { Method } from "../../schema/mod.ts";

/** One method between agents. `params`, `result`, `resultStream` and `idempotent` are on the wire. */
export interface PeerMethod extends Pick<Method, "params" | "result" | "resultStream" | "idempotent"> {
  /**
   * Who may call. "member": any process with a certificate of the cluster. "agent": only a node's agent, since an instance
   * runs code that its agent does not vouch for. "manager": only the agent of a node in this node's `managers`.
   */
  readonly from: "member" | "agent" | "manager";
  /** How long the caller waits. @default 30 s, and no limit for a method with a stream */
  readonly timeoutMs?: number;
  /** The released schema states `timeoutMs` for this method. New methods leave it out, so that their limit can change. */
  readonly isTimeoutInSchema?: true;
  /** The handler does no work, so the duration of a call is a round trip. */
  readonly isInstant?: true;
}

/** One file of sealed settings. */
export const SEALED_FILE_BYTES_MAX = 1 * MIB;
/** Processes that an agent names as outdated. */
export const OUTDATED_MAX = 16;

const bytes = (maxLength: number) => ({ kind: "bytes", maxLength } as const);
const text = (maxLength: number) => ({ kind: "string", maxLength } as const);
const boolean = { kind: "boolean" } as const;
const name = text(128);
const piece = bytes(256 * KIB);
const pipe = { name: "bytes", type: piece, stream: true } as const;
const eventBytes = bytes(12 * MIB);
const roots = {
  kind: "object",
  properties: { digest: { type: text(32) }, list: { type: bytes(ROOTS_BYTES_MAX) } },
} as const;

/** Every method between agents. An older agent answers NOT_FOUND to a method that it does not have. */
export const PEER_METHODS = {
  /** Takes what the caller knows of the cluster, and returns what this node knows that the caller does not. */
  exchange: {
    from: "agent",
    params: [{ name: "request", type: bytes(EXCHANGE_BYTES_MAX) }],
    result: bytes(EXCHANGE_BYTES_MAX),
    idempotent: true,
    timeoutMs: EXCHANGE_TIMEOUT_MS,
  },
  /** Whether this node lives: asked when datagrams got no answer. */
  probe: { from: "agent", params: [], result: boolean, idempotent: true, timeoutMs: 5 * SECOND, isInstant: true },
  /** The signed coordinates that this node knows, its own included. */
  coordinates: {
    from: "agent",
    params: [],
    result: { kind: "array", items: bytes(256), maxItems: 10_001 },
    idempotent: true,
    timeoutMs: 10 * SECOND,
  },

  /** Whether a service of this name is deployed here, even if no instance runs now. FAILED_PRECONDITION: it is stopped. */
  has: {
    from: "agent",
    params: [{ name: "service", type: name }],
    result: boolean,
    idempotent: true,
    timeoutMs: 500 * MS,
    isInstant: true,
  },
  /** Whether a service is installed here, or runs in a sandbox with only its own files. */
  isUntrusted: {
    from: "agent",
    params: [{ name: "service", type: name }],
    result: boolean,
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },
  /** Starts an instance of a service that is deployed here and sleeps; false when there is none of this name. */
  wake: { from: "agent", params: [{ name: "service", type: name }], result: boolean, idempotent: true },
  /** A schema that this node has, as JSON; empty when it has none of this species. */
  speciesSchema: {
    from: "agent",
    params: [{ name: "species", type: name }],
    result: text(4 * MIB),
    idempotent: true,
    timeoutMs: 10 * SECOND,
  },

  /** A new certificate for the calling node, which made the request: answered by authorities. PEM, with its lineage. */
  renew: {
    from: "agent",
    params: [{ name: "request", type: bytes(NODE_REQUEST_BYTES_MAX) }],
    result: text(16 * KIB),
    idempotent: true,
    timeoutMs: 10 * SECOND,
  },
  /** Takes the statements of the caller's list of roots, and answers with this node's if the digests still differ. */
  roots: {
    from: "agent",
    params: [{ name: "message", type: roots }],
    result: roots,
    idempotent: true,
    timeoutMs: EXCHANGE_TIMEOUT_MS,
  },
  /** Makes the key that this node will hold as an authority, and returns its public half. */
  holderKey: { from: "manager", params: [], result: bytes(PUBLIC_KEY_BYTES), timeoutMs: 10 * SECOND },
  /** The processes of this node that are not known to understand several roots. */
  outdated: {
    from: "agent",
    params: [],
    result: { kind: "array", items: name, maxItems: OUTDATED_MAX },
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },

  /** One step of comparing the records of kept services. */
  records: {
    from: "agent",
    params: [{ name: "request", type: bytes(2 * MIB) }],
    result: bytes(2 * MIB),
    idempotent: true,
    timeoutMs: 10 * SECOND,
  },
  /** Fetches a release's package and settings from the calling node, and keeps them. `settings` is empty for none. */
  holdLoad: {
    from: "manager",
    params: [{ name: "service", type: name }, { name: "sha256", type: name }, { name: "settings", type: name }],
    result: { kind: "undefined" },
    idempotent: true,
    // The largest package, over the uplink of a home.
    timeoutMs: 10 * MINUTE,
    isTimeoutInSchema: true,
  },
  /** The archive of a kept service's package. NOT_FOUND: this node does not have it. */
  keptPackage: { from: "agent", params: [{ name: "sha256", type: name }], result: bytes(1 * MIB), resultStream: true },
  /** A file of sealed settings; no bytes if this node does not have it. It is sealed for the caller, too, if that may read it. */
  sealedFile: {
    from: "agent",
    params: [{ name: "id", type: name }],
    result: bytes(SEALED_FILE_BYTES_MAX),
    idempotent: true,
    timeoutMs: 10 * SECOND,
    isTimeoutInSchema: true,
  },
  /** The variables and secrets of a service that is deployed here by hand, sealed for the caller; no bytes for any other name. */
  takeoverSettings: {
    from: "manager",
    params: [{ name: "service", type: name }],
    result: bytes(SEALED_FILE_BYTES_MAX),
    idempotent: true,
    timeoutMs: 5 * SECOND,
  },
  /** An item of the registry, such as "packages/HASH". NOT_FOUND: this node does not offer it. */
  lend: { from: "agent", params: [{ name: "item", type: name }], result: piece, resultStream: true },

  /** A question about events; `lib/events` knows the bytes, and answers questions about dead letters to managers only. */
  askEvents: {
    from: "agent",
    params: [{ name: "question", type: text(32) }, { name: "argument", type: eventBytes }],
    result: eventBytes,
    timeoutMs: 5 * SECOND,
  },
  /** Takes deliveries to the instances of this node, and returns their outcomes. */
  eventLine: {
    from: "agent",
    params: [{ name: "requests", type: eventBytes, stream: true }],
    result: eventBytes,
    resultStream: true,
  },

  /** Bytes between the caller and an instance of this node, or its agent, which encrypt what they say. */
  relay: { from: "member", params: [{ name: "instance", type: name }, pipe], result: piece, resultStream: true },
  /** `relay` of another node, which has a reverse tunnel to this one. */
  pass: {
    from: "member",
    params: [{ name: "node", type: name }, { name: "instance", type: name }, pipe],
    result: piece,
    resultStream: true,
  },
  /** Whether the calling node cannot be reached at its own addresses, as seen from here. */
  isBehindRouter: { from: "agent", params: [], result: boolean, idempotent: true, timeoutMs: 5 * SECOND },
  /** A connection in the other direction: this agent calls the methods of the calling one over it. */
  tether: { from: "agent", params: [pipe], result: piece, resultStream: true },
  /** A connection to this agent's own methods, for a command at the calling node. */
  agent: { from: "manager", params: [pipe], result: piece, resultStream: true },
} as const satisfies Record<string, PeerMethod>;
