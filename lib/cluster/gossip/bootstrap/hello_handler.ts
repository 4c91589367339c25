import { SECOND, setBounded, TokenBucket } from "../../../base/mod.ts";
import type { NodeRecord } from "../node_record/node_record.ts";
import type { SocketAddress } from "../transport/socket_address.ts";

/**
 * The maximum number of hello datagrams from new nodes that await a response. Further hellos are dropped, and their
 * senders must repeat them.
 */
export const PENDING_HELLOS_MAX = 64;
/**
 * The answer to a multicast hello is randomly delayed by up to this time per live member, so that not all members
 * answer.
 */
const SPREAD_PER_MEMBER_MS = 20;
const SPREAD_MS_MAX = 3 * SECOND;
/** How long to wait for a newcomer to connect before this node connects to it. */
const PATIENCE_MS = 1 * SECOND;
/**
 * Two hellos within this time count as repeated. A node repeats its hello every second to a sender that it does not
 * know.
 */
const REPEAT_MS_MAX = 5 * SECOND;

/**
 * The limit on connections to members that have answered a hello. They all answer at once, and the first exchange makes
 * all of them known.
 */
const CONNECTS_PER_SECOND = 1;
const CONNECTS_BURST = 4;
/** About this many members connect to a newcomer that has greeted the whole LAN, and is slow to connect itself. */
const CONNECTING_MEMBERS = 8;

/** A hello datagram received from another node. */
export interface ReceivedHello {
  readonly record: NodeRecord;
  /** The source address of the hello datagram. */
  readonly from: SocketAddress;
  readonly wantsAnswer: boolean;
  /** Whether the hello was sent to the whole local network instead of only to this node. */
  readonly isMulticast: boolean;
}

/** The response to a received hello. */
export type HelloAction =
  /** Say hello back. */
  | { readonly kind: "answer"; readonly heard: ReceivedHello }
  /** Run a full state exchange with the sender over a stream. */
  | { readonly kind: "connect"; readonly heard: ReceivedHello };

interface Pending {
  readonly heard: ReceivedHello;
  readonly kind: HelloAction["kind"];
  readonly atMs: number;
  /** Whether to act even if the sender is a known member. */
  readonly isForced?: boolean;
}

/** Whether this node, as one of `live` members, carries out a "connect". `draw` is a random number from 0 to 1. */
export function isChosenToConnect({ isMulticast }: ReceivedHello, live: number, draw: number): boolean {
  return !isMulticast || draw * live < CONNECTING_MEMBERS;
}

/**
 * Decides which side connects after a hello. Members answer the newcomer, which connects to the first member that
 * answers, so it makes few connections even among a hundred nodes. If it has not connected after a second, this node
 * connects to it. That is skipped if the newcomer has become known meanwhile, unless it repeats its hello, which shows
 * that it does not know this node. A node behind a router connects at once, because the newcomer cannot.
 */
export class HelloHandler {
  /** The scheduled actions, by node id. */
  readonly #pending = new Map<string, Pending>();
  /**
   * The time of each known node's last hello datagram that requested no answer, by node id. It is used to detect
   * repeated hellos.
   */
  readonly #lastHelloMs = new Map<string, number>();
  readonly #connects = new TokenBucket(CONNECTS_PER_SECOND, CONNECTS_BURST, 0);

  /** `isKnown` reports whether the record, or a newer record of the same node, belongs to a live member. */
  constructor(
    private readonly isKnown: (record: NodeRecord) => boolean,
    private readonly random: () => number,
    private readonly isBehindRouter: () => boolean = () => false,
  ) {}

  /** The next time at which `take` returns an action. */
  get nextAtMs(): number {
    return Math.min(...[...this.#pending.values()].map(({ atMs }) => atMs));
  }

  /** Schedules the response to a hello. `live` is the number of members that may have received it. */
  hear(heard: ReceivedHello, live: number, nowMs: number): void {
    const { nodeId } = heard.record;
    if (this.#pending.has(nodeId) || this.#pending.size >= PENDING_HELLOS_MAX) return;
    const isKnown = this.isKnown(heard.record);
    // Ignore a known node's hello only if it was multicast. A direct hello shows that the sender does not know this
    // node.
    if (isKnown && heard.isMulticast) return;
    if (isKnown && !heard.wantsAnswer) return this.#connectIfRepeated(heard, nowMs);
    if (!heard.wantsAnswer) return this.#plan("connect", heard, nowMs);
    const spreadMs = heard.isMulticast ? Math.min(live * SPREAD_PER_MEMBER_MS, SPREAD_MS_MAX) : 0;
    this.#plan("answer", heard, nowMs + this.random() * spreadMs);
  }

  /** Removes and returns the actions that are due. */
  take(nowMs: number): HelloAction[] {
    const due = [...this.#pending.values()].filter(({ atMs }) => atMs <= nowMs);
    return due.flatMap(({ kind, heard, isForced }): HelloAction[] => {
      const { nodeId } = heard.record;
      this.#pending.delete(nodeId);
      const isKnown = this.isKnown(heard.record);
      if (isKnown && !isForced && (kind === "connect" || heard.isMulticast)) return [];
      if (!heard.wantsAnswer && !isForced && !this.#connects.take(nowMs)) {
        // After a fixed delay, a node that repeats its hello every second could come first each time.
        this.#plan(kind, heard, nowMs + (0.5 + this.random()) * SECOND / CONNECTS_PER_SECOND);
        return [];
      }
      const patienceMs = this.isBehindRouter() && !heard.isMulticast ? 0 : PATIENCE_MS;
      if (kind === "answer") this.#plan("connect", heard, nowMs + patienceMs * (1 + this.random()));
      return [{ kind, heard }];
    });
  }

  #connectIfRepeated(heard: ReceivedHello, nowMs: number): void {
    const { nodeId } = heard.record;
    const isRepeated = nowMs - (this.#lastHelloMs.get(nodeId) ?? -Infinity) <= REPEAT_MS_MAX;
    setBounded(this.#lastHelloMs, nodeId, nowMs, PENDING_HELLOS_MAX);
    if (isRepeated) this.#pending.set(nodeId, { kind: "connect", heard, atMs: nowMs, isForced: true });
  }

  #plan(kind: HelloAction["kind"], heard: ReceivedHello, atMs: number): void {
    this.#pending.set(heard.record.nodeId, { kind, heard, atMs });
  }
}
