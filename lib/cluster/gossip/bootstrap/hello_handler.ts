import { SECOND, setBounded } from "../../../base/mod.ts";
import type { NodeRecord } from "../node_record/node_record.ts";
import type { SocketAddress } from "../transport/socket_address.ts";

/** The most newcomers whose hellos are pending. Any further newcomer has to say hello again. */
export const PENDING_HELLOS_MAX = 64;
/** For each member that may answer, so that not all do. */
const SPREAD_PER_MEMBER_MS = 20;
const SPREAD_MS_MAX = 3 * SECOND;
/** How long the newcomer has to come to us before we go to it. */
const PATIENCE_MS = 1 * SECOND;
/** A node says hello every second to a sender that it does not know. Two hellos within this time count as that. */
const REPEAT_MS_MAX = 5 * SECOND;

/** A hello that was heard. */
export interface ReceivedHello {
  readonly record: NodeRecord;
  /** Where its datagram came from. */
  readonly from: SocketAddress;
  readonly wantsAnswer: boolean;
  /** Everybody on the network heard it, not only this node. */
  readonly isMulticast: boolean;
}

/** What is to be done about a hello. */
export type HelloAction =
  /** Say hello back. */
  | { readonly kind: "answer"; readonly heard: ReceivedHello }
  /** Exchange everything with it over a stream. */
  | { readonly kind: "connect"; readonly heard: ReceivedHello };

interface Pending {
  readonly heard: ReceivedHello;
  readonly kind: HelloAction["kind"];
  readonly atMs: number;
  /** It is done even if the node is known. */
  readonly isForced?: boolean;
}

/**
 * Decides who gets in touch with whom after a hello. The newcomer gets an answer, and connects to the first that it gets: a
 * newcomer among a hundred nodes makes one connection, not a hundred. Where it cannot reach us we connect to it, a second
 * later. A node that is known meanwhile is left alone, unless it repeats its hello: then it does not know us.
 */
export class HelloHandler {
  /** By node id. */
  readonly #pending = new Map<string, Pending>();
  /** When known nodes last said a hello that asks for no answer, by node id. */
  readonly #lastHelloMs = new Map<string, number>();

  /** `isKnown` says whether this node or a later statement of it is among the live members. */
  constructor(private readonly isKnown: (record: NodeRecord) => boolean, private readonly random: () => number) {}

  /** When `take` has something. */
  get nextAtMs(): number {
    return Math.min(...[...this.#pending.values()].map(({ atMs }) => atMs));
  }

  /** A hello came; `live` members may have heard it. */
  hear(heard: ReceivedHello, live: number, nowMs: number): void {
    const { nodeId } = heard.record;
    if (this.#pending.has(nodeId) || this.#pending.size >= PENDING_HELLOS_MAX) return;
    const isKnown = this.isKnown(heard.record);
    // A node that dials this node directly does not know us, whatever we know of it.
    if (isKnown && heard.isMulticast) return;
    if (isKnown && !heard.wantsAnswer) return this.#connectIfRepeated(heard, nowMs);
    if (!heard.wantsAnswer) return this.#plan("connect", heard, nowMs);
    const spreadMs = heard.isMulticast ? Math.min(live * SPREAD_PER_MEMBER_MS, SPREAD_MS_MAX) : 0;
    this.#plan("answer", heard, nowMs + this.random() * spreadMs);
  }

  /** What is due. */
  take(nowMs: number): HelloAction[] {
    const due = [...this.#pending.values()].filter(({ atMs }) => atMs <= nowMs);
    return due.flatMap(({ kind, heard, isForced }): HelloAction[] => {
      const { nodeId } = heard.record;
      this.#pending.delete(nodeId);
      const isKnown = this.isKnown(heard.record);
      if (isKnown && !isForced && (kind === "connect" || heard.isMulticast)) return [];
      if (kind === "answer") this.#plan("connect", heard, nowMs + PATIENCE_MS * (1 + this.random()));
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
