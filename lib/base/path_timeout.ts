/**
 * Timeouts that follow the path. Each timeout between two machines is a constant for a near peer. On a slow path it grows
 * by the round trips that its operation needs. Leases never use this file: their length is a promise to other nodes.
 */
import { MS, SECOND } from "./unit_constants.ts";

/** The constants allow for a round trip below this, which covers every terrestrial path. */
const SLOW_RTT_MS: number = 400 * MS;
/** A node at this round trip or more is far. It would slow every write, and could not renew a lease in time. */
export const FAR_RTT_MS: number = 1 * SECOND;
/** Timeouts follow the round trip up to this. */
export const RTT_MS_MAX: number = 30 * SECOND;

/** The round trips that an operation is given. The figures allow for a lost packet. */
const TRIPS = {
  /** A TCP connect, which the kernel repeats every few seconds. */
  connect: 1,
  /** A datagram or a frame, and its answer. */
  answer: 2,
  /** A connect, the TLS handshake and the admission. */
  handshake: 4,
  /** A call on an open connection: the schema's negotiation, the call, and TCP's slow start for a large message. */
  call: 5,
  /** A new connection and a few calls in a row. */
  conversation: 12,
} as const;

/** A kind of operation in `TRIPS`. */
export type PathOperation = keyof typeof TRIPS;

/** Whether a measured round trip extends timeouts. An unmeasured path counts as near. */
export function isSlowPath(rttMs: number | undefined): rttMs is number {
  return rttMs !== undefined && rttMs >= SLOW_RTT_MS;
}

/** Whether a node at this round trip is far; see `FAR_RTT_MS`. */
export function isFar(rttMs: number | undefined): boolean {
  return rttMs !== undefined && rttMs >= FAR_RTT_MS;
}

/** Whether a path has become slow, far or near, or its slow round trip has changed by more than a quarter. */
export function hasPathChanged(beforeMs: number | undefined, afterMs: number | undefined): boolean {
  if (!isSlowPath(beforeMs) || !isSlowPath(afterMs)) return isSlowPath(beforeMs) !== isSlowPath(afterMs);
  return isFar(beforeMs) !== isFar(afterMs) || Math.abs(afterMs - beforeMs) > beforeMs / 4;
}

/** Returns the timeout of an operation on a path with the round trip `rttMs`. That is `nearMs` unless the path is slow. */
export function pathTimeoutMs(nearMs: number, operation: PathOperation, rttMs: number | undefined): number {
  return isSlowPath(rttMs) ? nearMs + TRIPS[operation] * Math.ceil(Math.min(rttMs, RTT_MS_MAX)) : nearMs;
}

/** A timeout that reads the round trip when it is due, because an operation may be the first to measure its path. */
export class PathTimer implements Disposable {
  #timer: ReturnType<typeof setTimeout>;

  /** `onTimeout` receives the time that has passed. */
  constructor(
    nearMs: number,
    operation: PathOperation,
    rttMs: () => number | undefined,
    onTimeout: (waitedMs: number) => void,
  ) {
    const check = (waitedMs: number): void => {
      const limitMs = pathTimeoutMs(nearMs, operation, rttMs());
      if (limitMs <= waitedMs) return onTimeout(waitedMs);
      this.#timer = setTimeout(check, limitMs - waitedMs, limitMs);
    };
    this.#timer = setTimeout(check, nearMs, nearMs);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }
}
