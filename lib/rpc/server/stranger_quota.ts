import { type CellError, KeyedBuckets, notStartedError } from "../../base/mod.ts";

/** The limits for all callers at one address. Keys are free, so no limit counts them. */
export const STRANGER_LIMITS = { connectionsMax: 64, callsMax: 256, requestsPerSecond: 2000 } as const;
/** The maximum number of addresses whose rate is tracked. */
const ADDRESSES_MAX = 4096;

/** The share of one connection in the quota of its address. */
export interface StrangerTicket {
  /** The calls in flight of the address, which the connection counts. */
  readonly usage: { calls: number };
  /** Counts a request. Throws RESOURCE_EXHAUSTED if the address has too many calls in flight, or calls too fast. */
  admit(): void;
  /** Ends the connection's share. Call it once. */
  release(): void;
}

/** Limits the callers that a server admits without knowing them, by address. Several servers may share one. */
export class StrangerQuota {
  readonly #usages = new Map<string, { connections: number; calls: number }>();
  readonly #rates: KeyedBuckets;

  constructor(private readonly limits: Readonly<Record<keyof typeof STRANGER_LIMITS, number>> = STRANGER_LIMITS) {
    this.#rates = new KeyedBuckets(limits.requestsPerSecond, limits.requestsPerSecond, ADDRESSES_MAX);
  }

  /** Counts a connection from `network`, an IPv4 address or an IPv6 /64. Throws RESOURCE_EXHAUSTED. */
  enter(network: string): StrangerTicket {
    const { connectionsMax, callsMax, requestsPerSecond } = this.limits;
    const usage = this.#usages.getOrInsert(network, { connections: 0, calls: 0 });
    if (usage.connections >= connectionsMax) throw exhausted(network, `${connectionsMax} connections`);
    usage.connections++;
    return {
      usage,
      admit: (): void => {
        if (usage.calls >= callsMax) throw exhausted(network, `${callsMax} calls in flight`);
        const nowMs = performance.now();
        const rate = this.#rates.of(network, nowMs);
        if (!rate.hasToken(nowMs)) throw exhausted(network, `${requestsPerSecond} calls a second`);
        rate.take(nowMs);
      },
      release: (): void => {
        if (--usage.connections === 0) this.#usages.delete(network);
      },
    };
  }
}

/** The error for a stranger who asks for anything but a typed method. */
export function notForStrangers(what: string): CellError {
  return notStartedError("PERMISSION_DENIED", `calling ${what}: "*@*" admits callers to the typed methods only`);
}

/** The error for a visitor or another cluster that calls the handler of an event, or a scheduled method. */
export function notPublic(method: string): CellError {
  return notStartedError("PERMISSION_DENIED", `calling ${method}: handlers of events and schedules are not public`);
}

function exhausted(network: string, limit: string): CellError {
  const message = `the address ${network} has reached its quota of ${limit}. Try again later`;
  return notStartedError("RESOURCE_EXHAUSTED", message, { retryable: true, data: { limit: "address" } });
}
