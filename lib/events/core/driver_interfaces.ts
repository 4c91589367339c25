import type { CellError } from "../../base/mod.ts";
import type { ChannelReply, ChannelRequest, Delivery, NodeResources, Outcome } from "./peer_channel_messages.ts";

/** An event without its payload. */
export interface StoredEvent {
  /** The event's sequence number on this node. It is negative for an event that another node has handed over. */
  readonly sequence: number;
  readonly id: string;
  /** The time of publication. Its fractional part orders the events within one millisecond. */
  readonly publishedAtMs: number;
  readonly bytes: number;
}

/** The retry state of one event for one handler. */
export interface JobProgress {
  /** The number of deliveries that may have started. */
  readonly attempts: number;
  /** The attempts that count against `retries`. */
  readonly failures: number;
  /** The wall-clock time of the next attempt; 0 means immediately. */
  readonly dueAtMs: number;
}

/** The stored state of the delivery of one event to one handler. */
export interface StoredJob extends JobProgress {
  readonly handler: string;
  readonly key: string | null;
  /** Identifies how `key` was derived: `keyRuleOf` of the handler's options at that time. */
  readonly keyRule: string;
}

/** An event with its unfinished jobs. */
export interface WaitingEvent extends StoredEvent {
  readonly jobs: readonly StoredJob[];
}

/** A change to the event database. An event is deleted together with its last job (its delivery to one handler). */
export type StoreChange =
  | {
    readonly kind: "add";
    readonly event: WaitingEvent;
    readonly payload: Uint8Array;
    /** Whether the event is added again to retry its dead letters, which its new deliveries (jobs) then replace. */
    readonly isRevived: boolean;
    /** See `NewEvent.bundledRow`. */
    readonly bundledRow?: number | undefined;
  }
  | { readonly kind: "bundled"; readonly sequence: number; readonly handler: string; readonly peer: string }
  | { readonly kind: "done"; readonly sequence: number; readonly handler: string }
  | ({ readonly kind: "retry"; readonly sequence: number; readonly handler: string } & JobProgress)
  | {
    readonly kind: "dead";
    readonly sequence: number;
    readonly handler: string;
    readonly attempts: number;
    readonly diedAtMs: number;
    readonly code: string;
    readonly message: string;
  };

/** The interface through which `EventCore` uses the event database. */
export interface EventJournal {
  /**
   * Writes changes in their order, and calls `then` when this one is on disk. Only an "add" can fail: the others are written
   * again until they succeed. An "add" is written at once, and the others may wait some milliseconds to share a flush.
   */
  write(change: StoreChange, then?: (error?: CellError) => void): void;
  /** Flushes the pending changes without waiting for more. */
  flushSoon(): void;
  /** Returns an event's payload; undefined if it cannot be read from disk now. */
  payloadOf(sequence: number): Uint8Array | undefined;
}

/** The dependencies of `EventCore`. No function may call back into the core synchronously. */
export interface EventHost {
  readonly journal: EventJournal;
  /** This node's id; empty without a network. */
  selfId(): string;
  steadyMs(): number;
  wallMs(): number;
  random(): number;
  resources(): NodeResources;
  /** The round trip to a node, which the silence limit of its channel follows. @default near */
  rttOf?(node: string): number | undefined;
  /** Opens a channel. `EventCore.onReply` gets its replies, and `onChannelLost` its end. */
  dial(node: string): void;
  /** Closes the channel to a node. The core gets no further callbacks for that channel. */
  hangUp(node: string): void;
  request(node: string, request: ChannelRequest): void;
  /** Sends a reply on the channel that `node` has opened. */
  reply(node: string, reply: ChannelReply): void;
  /** Calls the handler on an instance of this node, and `then` exactly once. */
  run(delivery: Delivery, then: (outcome: Outcome) => void): void;
  /** Starts a service of this node if it is scaled to zero. */
  wake(service: string): void;
  log(line: string): void;
}
