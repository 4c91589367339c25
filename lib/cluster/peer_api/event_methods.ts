import { MIB, SECOND } from "../../base/mod.ts";
import type { Method, Type } from "../../schema/mod.ts";

/** An agent has this long to answer a question about events. */
export const EVENT_ANSWER_MS_MAX = 5 * SECOND;

const bytes: Type = { kind: "bytes", maxLength: 12 * MIB };

/** The calls between two agents about events; `lib/events` knows their bytes. Agents of 5e40779 do not have them. */
export interface EventPeer {
  askEvents(question: string, argument: Uint8Array): Promise<Uint8Array>;
  /** Deliveries to the instances of this node, for their outcomes. */
  eventLine(requests: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void>;
}

/** The methods of `EventPeer`, for `PEER_SCHEMA`. */
export const EVENT_METHODS: { readonly [Name in keyof EventPeer]: Omit<Method, "gene"> } = {
  askEvents: {
    params: [{ name: "question", type: { kind: "string", maxLength: 32 } }, { name: "argument", type: bytes }],
    result: bytes,
  },
  eventLine: { params: [{ name: "requests", type: bytes, stream: true }], result: bytes, resultStream: true },
};

/** The agent of another node. */
export interface EventAsker {
  readonly node: string;
  /** Throws PERMISSION_DENIED unless it may manage this node. */
  assertManager(): void;
}

/** The events of this node, as the cluster reaches them. */
export interface EventListener {
  answerAgent(asker: EventAsker, question: string, argument: Uint8Array): Promise<Uint8Array>;
  acceptChannel(node: string, requests: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void>;
}
