import type { CallTotals } from "../../net/wire/mod.ts";

/** Version of the protocol that this code speaks; `docs/internals/protocol.md` says what may change within one. */
export const PROTOCOL_VERSION = 1;

/**
 * The indexes of the reserved methods, which every server answers regardless of its schema and the request's method
 * fingerprint.
 */
export const Reflection = {
  hello: 0xffff,
  schema: 0xfffe,
  negotiate: 0xfffd,
  stats: 0xfffc,
  timing: 0xfffb,
  extend: 0xfffa,
  spans: 0xfff9,
  manage: 0xfff8,
} as const;
/** Indexes from here on are reserved for reflection. */
export const REFLECTION_FIRST = 0xfff0;

/** A server's identity and limits: the reply to the reserved method 0xFFFF. */
export interface Hello {
  protocol: number;
  service: string;
  instance: string;
  species: string;
  /** The fingerprint of the schema's names of parameters and labels of tuples. Older servers omit it. */
  positions?: string;
  pid: number;
  uid: number;
  /** The server's start time, in epoch milliseconds. */
  startedAt: number;
  /** Longest payload that this server reads. */
  messageBytesMax: number;
  /** Calls that one connection may have in flight. */
  connectionCallsMax: number;
  /**
   * Load-balancing hints, which `lib/rpc/routing` validates. Older servers omit them, and unauthenticated peers do not
   * get them.
   */
  routing?: unknown;
  /**
   * Set if the caller is a local process that is not on the access list. It may read the schema, but its calls are
   * refused.
   */
  isRefused?: true;
}

/** How long a call has waited in the server and how long its handler ran: the answer to the reserved method 0xFFFB. */
export interface CallTiming {
  queueMicros: number;
  handlerMicros: number;
}

/** One method's counters since the server started. */
export interface MethodStats {
  calls: number;
  errors: number;
  inFlight: number;
  /** Calls that their callers gave up and whose handlers still run. */
  abandoned: number;
  /** How many calls may run at once, if there is a limit at the moment. */
  limit?: number;
  /** Set for a streaming method, whose latencies are the lifetimes of its streams. Older servers omit it. */
  hasStreams?: boolean;
  /**
   * Percentiles of the time from a request's arrival to its last reply. All asynchronous or slow calls are timed; fast
   * synchronous calls are sampled.
   */
  p50Micros: number;
  p90Micros: number;
  p99Micros: number;
  maxMicros: number;
}

/** A server's counters: the answer to the reserved method 0xFFFC. */
export interface ServerStats {
  service: string;
  instance: string;
  uptimeMs: number;
  connections: number;
  inFlight: number;
  calls: number;
  errors: number;
  /** Calls that wait for their turn, and calls that were refused because too many waited. Older servers say neither. */
  queued?: number;
  shed?: number;
  /**
   * For an HTTP service: the number of requests whose client gave up after waiting for seconds. They do not count as
   * `errors`.
   */
  unanswered?: number;
  /** The services that have a call in flight; "" for commands and scripts. Only with `totals`, and left out while empty. */
  waitingCallers?: string[];
  /**
   * A lower bound for the age of the oldest call in flight. Typed streams and WebSockets do not count, since they may never
   * end. A TCP connection counts while its client's bytes are unanswered, and during a PostgreSQL transaction.
   * Only with `totals`, and left out while 0.
   */
  longestCallMs?: number;
  draining: boolean;
  methods: { [name: string]: MethodStats };
  /** The detailed totals, if the request has asked for them. Older servers omit them. */
  totals?: CallTotals;
}

/** The load figures that a server attaches to each reply. */
export interface LoadReport {
  /** Calls in flight. */
  inFlight: number;
  /** Moving average of how long calls took. */
  latencyMicros: number;
}
