import { SPARED_MS_MAX } from "../../base/mod.ts";
import { type CoreOptions, PING_TIMEOUT_MS } from "./core_options.ts";

/** The grace period, in heartbeat intervals, before a late heartbeat counts as missed. */
const SLACK = 0.5;
/** The number of missed heartbeats after which an instance is pinged. */
export const MISSED_UNTIL_PING = 2;
/** The number of missed heartbeats after which an instance that answers no ping counts as hung. */
export const MISSED_UNTIL_HUNG = 3;

/** The result of a liveness check: the instance is healthy, needs a ping, or hangs. */
export type LivenessResult = "well" | "ping" | "hung";

/**
 * Tracks the heartbeats and pings of one instance. A worker with a blocked event loop sends no heartbeat and answers no
 * ping. A worker that only lost its connection to the agent still answers pings, and is not killed.
 */
export class Liveness {
  /** The time of the last heartbeat or answered ping. */
  #heardAt: number;
  /** The time of the last heartbeat. */
  heartbeatAt: number;
  #pingedAt: number | undefined;
  #hasPingFailed = false;
  /** When the instance was last spared. Its silence counts anew from then. */
  #sparedAt = -Infinity;

  constructor(now: number) {
    this.#heardAt = now;
    this.heartbeatAt = now;
  }

  /** How long ago the last heartbeat was. */
  silentMs(now: number): number {
    return now - this.heartbeatAt;
  }

  onHeartbeat(now: number): void {
    this.heartbeatAt = now;
    this.onPingAnswered(now);
  }

  onPingAnswered(now: number): void {
    this.#heardAt = now;
    this.#pingedAt = undefined;
    this.#hasPingFailed = false;
  }

  onPingFailed(): void {
    this.#hasPingFailed = this.#pingedAt !== undefined;
  }

  /**
   * Checks the instance's liveness. Returns "ping" once per silence; the caller must then send the ping. `hasCommand`
   * says that `cell exec` runs, whose locks may block the worker.
   */
  examine(now: number, options: CoreOptions, hasCommand = false): LivenessResult {
    if (now < this.nextAt(options)) return "well";
    const isSuspect = this.#pingedAt !== undefined || this.#sparedAt > this.#heardAt;
    if (isSuspect && hasCommand && now - this.#heardAt < SPARED_MS_MAX) {
      this.#sparedAt = now;
      this.#pingedAt = undefined;
      this.#hasPingFailed = false;
      return "well";
    }
    if (this.#pingedAt !== undefined) return "hung";
    this.#pingedAt = now;
    return "ping";
  }

  /** Returns when `examine` is next due. */
  nextAt({ heartbeatMs }: CoreOptions): number {
    const silentSince = Math.max(this.#heardAt, this.#sparedAt);
    if (this.#pingedAt === undefined) return silentSince + (MISSED_UNTIL_PING + SLACK) * heartbeatMs;
    const missedAt = silentSince + (MISSED_UNTIL_HUNG + SLACK) * heartbeatMs;
    return this.#hasPingFailed ? missedAt : Math.max(missedAt, this.#pingedAt + PING_TIMEOUT_MS);
  }

  /** Shifts all times by `lostMs`, a period in which the agent was not running. */
  postpone(lostMs: number): void {
    this.#heardAt += lostMs;
    this.heartbeatAt += lostMs;
    this.#sparedAt += lostMs;
    if (this.#pingedAt !== undefined) this.#pingedAt += lostMs;
  }
}
