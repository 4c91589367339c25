import { CellError, KIB } from "../../../base/mod.ts";
import type { NodeId } from "../../../net/identity/mod.ts";
import { AnswerRateLimiter } from "./answer_rate_limiter.ts";
import { decodeExchange, digestOf, encodeExchange, type ExchangeMessage } from "./exchange_message.ts";
import type { ClusterKey } from "../encryption/mod.ts";
import type { Membership } from "../membership/mod.ts";
import type { Catalog } from "../catalog/mod.ts";

/** A member list up to this size is sent unrequested, which is cheaper than an extra round. */
const SMALL_STATE_BYTES = 4 * KIB;
const NOTHING = new Uint8Array(0);

/** The node state that an exchange reads and updates: keys, revocations, members and the catalog. */
export interface ExchangeState {
  readonly self: NodeId;
  readonly membership: Pick<Membership, "digest" | "state">;
  readonly catalog: Pick<Catalog, "digest" | "diff">;
  isRevoked(node: NodeId): boolean;
  keys(): readonly ClusterKey[];
  takeKeys(keys: readonly ClusterKey[]): void;
  revocations(): Uint8Array;
  takeRevocations(bytes: Uint8Array): void;
  takeMembership(state: Uint8Array): void;
  /** Reports whether the sender truncated this anti-entropy message. */
  catalogHasMore(message: Uint8Array): boolean;
  takeCatalog(message: Uint8Array): void;
}

/**
 * Both sides of a state exchange, as functions from bytes to bytes. The answering side keeps no state between messages,
 * so a caller that disappears leaks nothing.
 *
 * The first request carries digests. The answer carries the parts that differ, and asks for the member list if that
 * differs. The catalog is synced only once both sides know the same members, since entries of unknown nodes cannot be
 * verified.
 */
export class Exchanger {
  readonly #rates: AnswerRateLimiter;

  constructor(private readonly state: ExchangeState, nowMs: number) {
    this.#rates = new AnswerRateLimiter(nowMs);
  }

  /** Returns the first request of a state exchange. */
  begin(): Uint8Array {
    const state = this.state.membership.state();
    return this.#message({
      state: state.length <= SMALL_STATE_BYTES ? state : NOTHING,
      catalog: this.state.catalog.digest(),
    });
  }

  /**
   * Answers a request from the authenticated node `caller`. Throws INVALID_ARGUMENT if it is malformed, and
   * RESOURCE_EXHAUSTED above the rate limit.
   */
  answer(request: Uint8Array, caller: NodeId, nowMs: number): Uint8Array {
    const exceeded = this.#rates.take(caller, nowMs);
    if (exceeded !== undefined) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `exchanging gossip state: more than ${exceeded} requests a second; try another node`,
        { retryable: true },
      );
    }
    const message = decodeExchange(request);
    // Revoked nodes are normally refused earlier. If one gets here, it receives the revocations but no keys.
    if (this.state.isRevoked(caller)) return this.#message({ keys: [], revocations: this.state.revocations() });
    this.#take(message);
    const isSame = Buffer.compare(message.membershipDigest, this.state.membership.digest()) === 0;
    const wantsState = !isSame && message.state.length === 0;
    return this.#message({
      revocations: this.#revocationsFor(message),
      state: !isSame && !wantsState ? this.state.membership.state() : NOTHING,
      wantsState,
      catalog: wantsState ? NOTHING : this.#catalogFor(message),
    });
  }

  /** Processes an answer. Returns the next request, or undefined when both nodes are in sync. */
  finish(answer: Uint8Array): Uint8Array | undefined {
    const message = decodeExchange(answer);
    this.#take(message);
    const next = {
      revocations: this.#revocationsFor(message),
      state: message.wantsState ? this.state.membership.state() : NOTHING,
      catalog: message.wantsState ? this.state.catalog.digest() : this.#catalogFor(message),
    };
    return Object.values(next).some((block) => block.length > 0) ? this.#message(next) : undefined;
  }

  /**
   * Applies a message. The order matters: revocations decide who is a member, and only members' catalog entries are
   * accepted.
   */
  #take(message: ExchangeMessage): void {
    this.state.takeKeys(message.keys);
    if (message.revocations.length > 0) this.state.takeRevocations(message.revocations);
    if (message.state.length > 0) this.state.takeMembership(message.state);
    if (message.catalog.length > 0) this.state.takeCatalog(message.catalog);
  }

  #revocationsFor({ revocationsDigest }: ExchangeMessage): Uint8Array {
    const mine = this.state.revocations();
    return Buffer.compare(digestOf(mine), revocationsDigest) === 0 ? NOTHING : mine;
  }

  #catalogFor({ catalog }: ExchangeMessage): Uint8Array {
    if (catalog.length === 0) return NOTHING;
    const diff = this.state.catalog.diff(catalog);
    // If the message was truncated, send a new digest to find what is still missing.
    return diff.length === 0 && this.state.catalogHasMore(catalog) ? this.state.catalog.digest() : diff;
  }

  #message(blocks: Partial<ExchangeMessage>): Uint8Array {
    return encodeExchange({
      sender: this.state.self,
      keys: this.state.keys(),
      revocationsDigest: digestOf(this.state.revocations()),
      membershipDigest: this.state.membership.digest(),
      wantsState: false,
      revocations: NOTHING,
      state: NOTHING,
      catalog: NOTHING,
      ...blocks,
    });
  }
}
