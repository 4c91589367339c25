import type { CallTotals } from "../../net/wire/mod.ts";

/** Version of the protocol that this code speaks; `docs/internals/protocol.md` says what may change within one. */
export const PROTOCOL_VERSION = 1;

/** Method indexes that every server answers, whatever its schema and whatever gene the request carries. */
export const Reflection = {
  hello: 0xffff,
  schema: 0xfffe,
  negotiate: 0xfffd,
  stats: 0xfffc,
  timing: 0xfffb,
  extend: 0xfffa,
  spans: 0xfff9,
} as const;
/** Indexes from here on are reserved for reflection. */
export const REFLECTION_FIRST = 0xfff0;

/** What a server says of itself: the answer to the reserved method 0xFFFF. */
export interface Hello {
  protocol: number;
  service: string;
  instance: string;
  species: string;
  pid: number;
  uid: number;
  /** Epoch milliseconds. */
  startedAt: number;
  /** Longest payload that this server reads. */
  messageBytesMax: number;
  /** Calls that one connection may have in flight. */
  connectionCallsMax: number;
  /**
   * For callers that choose between instances; `lib/rpc/routing` checks it. Older servers have none, unauthenticated
   * peers get none.
   */
  routing?: unknown;
  /** The access list lacks this caller, a process of the same machine: it is told the schema, and its calls are refused. */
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
  /** There for a method with streams: its times are how long they lived. Older servers do not say. */
  hasStreams?: boolean;
  /**
   * Percentiles of the time from the request's arrival to its last answer. Calls that wait for something are all timed, and
   * so are those of a method that takes long without waiting; of fast ones some are, in place of all.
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
  /** HTTP requests whose client left after seconds without an answer. They are no `errors`. Only of a site. */
  unanswered?: number;
  /** The services that have a call in flight; "" for commands and scripts. Only with `totals`, and left out while empty. */
  waitingCallers?: string[];
  draining: boolean;
  methods: { [name: string]: MethodStats };
  /** Only for a request with an argument. Older servers have none. */
  totals?: CallTotals;
}

/** What each answer of a server says about its load. */
export interface LoadReport {
  /** Calls in flight. */
  inFlight: number;
  /** Moving average of how long calls took. */
  latencyMicros: number;
}
