import { MINUTE, packIp } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, portOf, scopeOf, withPort } from "./compact_address.ts";
import { FULL_TIMEOUT_MS, isLimited, type Limited, senderOf, SHORT_TIMEOUT_MS } from "./dht_options.ts";
import type { Refusal, Reply } from "./krpc.ts";
import type { QueryRateLimiter } from "./rate_limits.ts";

/** The maximum number of queries in flight. Further queries fail at once. */
export const PENDING_QUERIES_MAX = 8_192;
/** How long an address counts as silent after a query to it times out, unless it answers sooner. */
const SILENCE_MS = 1 * MINUTE;
/** On a slow link, the short timeout is this multiple of the average round trip. */
const TIMEOUT_TRIPS = 3;
/** A query that is unanswered after this multiple of `SHORT_TIMEOUT_MS` is reported to `QueryListener.onLate`. */
const LATE_TIMEOUTS = 5;
/** The weight of the newest sample in the moving average of round trips. */
const SMOOTHING = 0.1;
const LOOPBACK = packIp("127.0.0.1");

/** Callbacks for the progress of one query. */
export interface QueryListener {
  /**
   * Called when the query is unanswered after the short timeout: `SHORT_TIMEOUT_MS`, or longer on a slow link. An
   * answer may still arrive.
   */
  onSlow?(): void;
  /**
   * Called after five short timeouts. An answer may still arrive, but callers stop waiting even if they have no other
   * answer.
   */
  onLate?(): void;
  /** Called once when the query ends. `answer` is undefined if the query has timed out for good. */
  onEnd(answer: Reply | Refusal | undefined): void;
}

interface PendingQuery {
  readonly to: Address;
  readonly packet: Binary;
  readonly listener: QueryListener;
  /** The step to take at `dueAtMs`. */
  next: "send" | "slow" | "resend" | "late" | "fail";
  dueAtMs: number;
  sentAtMs: number;
}

/** The parts of a `DhtNode` that `PendingQueries` uses. */
export interface QueriesHost {
  readonly limited: Limited;
  readonly rateLimiter: QueryRateLimiter;
  random(): number;
  send(to: Address, packet: Binary): void;
  onTimeout(address: Address): void;
}

/** The queries of a node that have no answer yet. An answer counts only from the address that was asked. */
export class PendingQueries {
  nextAtMs = Infinity;
  /** The pending queries, by address and transaction id. */
  readonly #open = new Map<Binary, PendingQuery>();
  readonly #silentUntil = new Map<Address, number>();
  #usualTripMs = 0;

  constructor(private readonly host: QueriesHost) {}

  /** Reports whether a query to this address recently timed out. Lookups still query it, but do not wait for it. */
  isSilent(address: Address, nowMs: number): boolean {
    return (this.#silentUntil.get(address) ?? 0) > nowMs;
  }

  /**
   * Sends the packet that `encode` builds for a new transaction id. Returns false, without calling the listener, if too
   * many queries are pending.
   */
  ask(to: Address, encode: (transaction: Binary) => Binary, listener: QueryListener, nowMs: number): boolean {
    if (this.#open.size >= PENDING_QUERIES_MAX) return false;
    let transaction: Binary;
    // Use a transaction id of two bytes, because some clients accept no other length.
    do transaction = withPort("", Math.floor(this.host.random() * 0x10000)); while (
      this.#open.has(keyOf(to, transaction))
    );
    const dueAtMs = this.#sendTimeOf(to, nowMs);
    const query: PendingQuery = { to, packet: encode(transaction), listener, next: "send", dueAtMs, sentAtMs: nowMs };
    this.#open.set(keyOf(to, transaction), query);
    if (dueAtMs <= nowMs) this.#send(query, nowMs);
    this.nextAtMs = Math.min(this.nextAtMs, query.dueAtMs);
    return true;
  }

  /** Ends the query that an answer belongs to and returns its listener; undefined if none was asked. */
  take(from: Address, { transaction }: Reply | Refusal, nowMs: number): QueryListener | undefined {
    const key = keyOf(from, transaction);
    const query = this.#open.get(key);
    if (query === undefined || query.next === "send") return undefined;
    this.#open.delete(key);
    if (this.#open.size === 0) this.nextAtMs = Infinity;
    this.#silentUntil.delete(query.to);
    this.#usualTripMs += SMOOTHING * (nowMs - query.sentAtMs - this.#usualTripMs);
    return query.listener;
  }

  tick(nowMs: number): void {
    this.nextAtMs = Infinity;
    for (const [key, query] of this.#open) {
      if (query.dueAtMs <= nowMs) this.#advance(key, query, nowMs);
      if (query.dueAtMs > nowMs) this.nextAtMs = Math.min(this.nextAtMs, query.dueAtMs);
    }
  }

  /** Deletes expired per-address state. */
  sweep(nowMs: number): void {
    this.host.rateLimiter.sweep(nowMs);
    for (const [address, untilMs] of this.#silentUntil) if (untilMs <= nowMs) this.#silentUntil.delete(address);
  }

  #advance(key: Binary, query: PendingQuery, nowMs: number): void {
    if (query.next === "send") return this.#send(query, nowMs);
    if (query.next === "fail") {
      this.#open.delete(key);
      this.host.onTimeout(query.to);
      return query.listener.onEnd(undefined);
    }
    if (query.next === "late") {
      query.next = "fail";
      query.dueAtMs = Math.max(query.sentAtMs + FULL_TIMEOUT_MS, nowMs + SHORT_TIMEOUT_MS);
      return query.listener.onLate?.();
    }
    if (query.next === "slow") {
      query.next = "resend";
      query.dueAtMs = this.#sendTimeOf(query.to, nowMs);
      this.#silentUntil.set(query.to, nowMs + SILENCE_MS);
      query.listener.onSlow?.();
      if (query.dueAtMs > nowMs) return;
    }
    query.next = "late";
    query.dueAtMs = nowMs + (LATE_TIMEOUTS - 1) * SHORT_TIMEOUT_MS;
    this.host.send(query.to, query.packet);
  }

  #send(query: PendingQuery, nowMs: number): void {
    query.next = "slow";
    query.sentAtMs = nowMs;
    query.dueAtMs = nowMs + Math.max(SHORT_TIMEOUT_MS, TIMEOUT_TRIPS * this.#usualTripMs);
    this.host.send(query.to, query.packet);
  }

  #sendTimeOf(to: Address, nowMs: number): number {
    return isLimited(this.host.limited, to) ? this.host.rateLimiter.reserve(senderOf(to), nowMs) : nowMs;
  }
}

/**
 * All loopback addresses count as one. A node that listens at all addresses answers from 127.0.0.1, even if it was
 * asked at 127.0.1.1, to which Debian resolves the machine's own name.
 */
function keyOf(address: Address, transaction: Binary): Binary {
  return (scopeOf(address) === "loopback" ? withPort(LOOPBACK, portOf(address)) : address) + transaction;
}
