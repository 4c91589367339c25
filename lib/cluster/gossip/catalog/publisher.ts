import { assert, SECOND } from "../../../base/mod.ts";
import { keyOf, type NodeId, type OwnEntry, sayTheSame } from "./instance_entry.ts";
import { LOAD_INTERVAL_MS, LOAD_STEP, VERSION_AHEAD_MS_MAX } from "./catalog_options.ts";
import { type CatalogRecord, makeRecord, type Signer } from "./signed_record.ts";

/**
 * The maximum number of corrections per window. A node publishes a correction when it receives an outdated record of
 * its own instances; after a restart it may have to correct all of them.
 */
export const CORRECTIONS_MAX = 1_024;
/**
 * The window for rate-limiting a node's corrections of its own catalog records. Two nodes that share a key would
 * correct each other endlessly.
 */
export const CORRECTIONS_WINDOW_MS = 10 * SECOND;

/** When an instance was last published, and the load update that has been delayed since. */
interface LoadThrottle {
  publishedAtMs: number;
  heldBack: OwnEntry | undefined;
}

/** Creates this node's catalog records. Assigns versions, throttles load updates, and rate-limits corrections. */
export class Publisher {
  /** The load throttle of each of this node's entries, by key. */
  readonly #throttles = new Map<string, LoadThrottle>();
  #heldBack = 0;
  #lastVersion: number;
  #corrections = 0;
  #windowFromMs = -Infinity;

  constructor(
    private readonly self: NodeId,
    private readonly sign: Signer,
    firstVersion: number,
  ) {
    const isTime = firstVersion >= 1 && firstVersion <= Number.MAX_SAFE_INTEGER;
    assert(isTime, `the first version is milliseconds since 1970, not ${firstVersion}`);
    this.#lastVersion = Math.floor(firstVersion) - 1;
  }

  /** The next time at which `due` returns an entry; Infinity if no update is delayed. */
  get nextAtMs(): number {
    if (this.#heldBack === 0) return Infinity;
    const waiting = [...this.#throttles.values()].filter(({ heldBack }) => heldBack !== undefined);
    return Math.min(...waiting.map(({ publishedAtMs }) => publishedAtMs)) + LOAD_INTERVAL_MS;
  }

  /** Reports whether `entry` should replace `published` now. A change of load alone may be delayed or dropped. */
  isWorthIt(entry: OwnEntry, published: OwnEntry | undefined, nowMs: number): boolean {
    if (published === undefined || !sayTheSame(entry, published)) return true;
    const throttle = this.#throttles.get(keyOf(entry.service, entry.instance))!;
    this.#holdBack(throttle, undefined);
    if (Math.abs(entry.load - published.load) < LOAD_STEP) return false;
    if (this.#isDue(throttle, nowMs)) return true;
    this.#holdBack(throttle, entry);
    return false;
  }

  /** Returns the delayed entries that may be published now. */
  due(nowMs: number): OwnEntry[] {
    if (this.#heldBack === 0) return [];
    return [...this.#throttles.values()].flatMap((throttle) =>
      throttle.heldBack !== undefined && this.#isDue(throttle, nowMs) ? [throttle.heldBack] : []
    );
  }

  /**
   * Returns a signed record with a higher version than all earlier records. It is a tombstone if `entry` is undefined.
   */
  make(names: { service: string; instance: string }, entry: OwnEntry | undefined, nowMs: number): CatalogRecord {
    if (this.isStranded(this.#lastVersion, nowMs)) this.#lastVersion = 0;
    const version = Math.max(this.#lastVersion + 1, Math.floor(nowMs));
    const record = makeRecord(this.self, version, names, entry, this.sign);
    this.#lastVersion = version;
    this.#remember(record.key, entry !== undefined, nowMs);
    return record;
  }

  /**
   * Reports whether a version is too far in the future for other nodes to accept, because it came from a clock that has
   * since been corrected.
   */
  isStranded(version: number, nowMs: number): boolean {
    return version > nowMs + VERSION_AHEAD_MS_MAX;
  }

  /** Notes a version of this node's records that another node has, so that later versions exceed it. */
  sawVersion(version: number): void {
    this.#lastVersion = Math.max(this.#lastVersion, version);
  }

  /**
   * Whether the rate limit allows this node to correct another of its catalog records. If so, counts the correction.
   */
  mayCorrect(nowMs: number): boolean {
    const elapsedMs = nowMs - this.#windowFromMs;
    if (elapsedMs >= CORRECTIONS_WINDOW_MS || elapsedMs < 0) {
      this.#windowFromMs = nowMs;
      this.#corrections = 0;
    }
    if (this.#corrections >= CORRECTIONS_MAX) return false;
    this.#corrections++;
    return true;
  }

  #remember(key: string, isThere: boolean, nowMs: number): void {
    const throttle = this.#throttles.get(key);
    if (throttle !== undefined) this.#holdBack(throttle, undefined);
    if (isThere) this.#throttles.set(key, { publishedAtMs: nowMs, heldBack: undefined });
    else this.#throttles.delete(key);
  }

  #holdBack(throttle: LoadThrottle, entry: OwnEntry | undefined): void {
    this.#heldBack += (entry === undefined ? 0 : 1) - (throttle.heldBack === undefined ? 0 : 1);
    throttle.heldBack = entry;
  }

  /**
   * Reports whether the load interval has passed. Also true if the clock was set back, or updates would stall until it
   * caught up.
   */
  #isDue({ publishedAtMs }: LoadThrottle, nowMs: number): boolean {
    const elapsedMs = nowMs - publishedAtMs;
    return elapsedMs >= LOAD_INTERVAL_MS || elapsedMs < 0;
  }
}
