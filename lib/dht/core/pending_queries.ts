import { MINUTE } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, withPort } from "./compact_address.ts";
import { FULL_TIMEOUT_MS, isLimited, type Limited, senderOf, SHORT_TIMEOUT_MS } from "./dht_options.ts";
import type { Refusal, Reply } from "./krpc.ts";
import type { QueryRateLimiter } from "./rate_limits.ts";

/** Queries in flight. Further ones fail at once. */
export const PENDING_QUERIES_MAX = 8_192;
/** An address that has let a query time out counts as silent for so long, or until it is heard. */
const SILENCE_MS = 1 * MINUTE;
/** On a slow link the short time-out is so many usual round trips. */
const TIMEOUT_TRIPS = 3;
/** A query is late after so many short time-outs. */
const LATE_TIMEOUTS = 5;
/** The weight of the newest round trip in the usual one. */
const SMOOTHING = 0.1;

/** Hears how a query goes. */
export interface QueryListener {
  /** The short time-out has passed. An answer may still come. */
  onSlow?(): void;
  /** Five short time-outs have passed. An answer may still come, but not even a caller without any other waits for it. */
  onLate?(): void;
  /** Called once. `answer` is undefined after the full time-out. */
  onEnd(answer: Reply | Refusal | undefined): void;
}

interface PendingQuery {
  readonly to: Address;
  readonly packet: Binary;
  readonly listener: QueryListener;
  /** What happens at `dueAtMs`. */
  next: "send" | "slow" | "resend" | "late" | "fail";
  dueAtMs: number;
  sentAtMs: number;
}

/** What the queries need of their node. */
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
  /** By address and transaction id. */
  readonly #open = new Map<Binary, PendingQuery>();
  readonly #silentUntil = new Map<Address, number>();
  #usualTripMs = 0;

  constructor(private readonly host: QueriesHost) {}

  /** Whether an address has lately let a query wait. Lookups ask it again, but do not wait for it. */
  isSilent(address: Address, nowMs: number): boolean {
    return (this.#silentUntil.get(address) ?? 0) > nowMs;
  }

  /** Sends the packet that `encode` makes for a transaction id. Returns false, and tells nobody, if too many are open. */
  ask(to: Address, encode: (transaction: Binary) => Binary, listener: QueryListener, nowMs: number): boolean {
    if (this.#open.size >= PENDING_QUERIES_MAX) return false;
    let transaction: Binary;
    // Two bytes, because some clients take no other length.
    do transaction = withPort("", Math.floor(this.host.random() * 0x10000)); while (this.#open.has(to + transaction));
    const dueAtMs = this.#sendTimeOf(to, nowMs);
    const query: PendingQuery = { to, packet: encode(transaction), listener, next: "send", dueAtMs, sentAtMs: nowMs };
    this.#open.set(to + transaction, query);
    if (dueAtMs <= nowMs) this.#send(query, nowMs);
    this.nextAtMs = Math.min(this.nextAtMs, query.dueAtMs);
    return true;
  }

  /** Ends the query that an answer belongs to and returns its listener; undefined if none was asked. */
  take(from: Address, { transaction }: Reply | Refusal, nowMs: number): QueryListener | undefined {
    const query = this.#open.get(from + transaction);
    if (query === undefined || query.next === "send") return undefined;
    this.#open.delete(from + transaction);
    if (this.#open.size === 0) this.nextAtMs = Infinity;
    this.#silentUntil.delete(from);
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

  /** Frees what is known of addresses and counts no longer. */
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
