import type { CellError } from "../../base/mod.ts";
import type { ChannelReply, ChannelRequest, Delivery, NodeResources, Outcome } from "./peer_channel_messages.ts";

/** An event without its payload. */
export interface StoredEvent {
  /** Its place in the order of this node. It is negative for an event that another node has handed over. */
  readonly sequence: number;
  readonly id: string;
  /** Its fraction orders the events of one millisecond. */
  readonly publishedAtMs: number;
  readonly bytes: number;
}

/** How far one handler has come with one event. */
export interface JobProgress {
  /** Deliveries that may have started. */
  readonly attempts: number;
  /** The attempts that count against `retries`. */
  readonly failures: number;
  /** By the wall clock; 0 for at once. */
  readonly dueAtMs: number;
}

/** One event for one handler. */
export interface StoredJob extends JobProgress {
  readonly handler: string;
  readonly key: string | null;
  /** `keyRuleOf` the options that made the key. */
  readonly keyRule: string;
}

/** An event with its unfinished jobs. */
export interface WaitingEvent extends StoredEvent {
  readonly jobs: readonly StoredJob[];
}

/** A change of the database. An event is deleted with its last job. */
export type StoreChange =
  | {
    readonly kind: "add";
    readonly event: WaitingEvent;
    readonly payload: Uint8Array;
    /** The jobs replace the dead letters of this event. */
    readonly isRevived: boolean;
  }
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

/** The database, as the core needs it. */
export interface EventJournal {
  /**
   * Writes changes in their order, and calls `then` when this one is on disk. Only an "add" can fail: the others are written
   * again until they succeed. An "add" is written at once, and the others may wait some milliseconds to share a flush.
   */
  write(change: StoreChange, then?: (error?: CellError) => void): void;
  /** Ends that wait. */
  flushSoon(): void;
  /** Undefined if the disk does not give it now. */
  payloadOf(sequence: number): Uint8Array | undefined;
}

/** The world around the core. No function calls the core before it returns. */
export interface EventHost {
  readonly journal: EventJournal;
  /** This node's id; empty without a network. */
  selfId(): string;
  steadyMs(): number;
  wallMs(): number;
  random(): number;
  resources(): NodeResources;
  /** Opens a channel. `EventCore.onReply` gets its replies, and `onChannelLost` its end. */
  dial(node: string): void;
  /** Ends the channel to a node. The core hears no more of it. */
  hangUp(node: string): void;
  request(node: string, request: ChannelRequest): void;
  /** On the channel that `node` has opened. */
  reply(node: string, reply: ChannelReply): void;
  /** Calls the handler on an instance of this node, and `then` exactly once. */
  run(delivery: Delivery, then: (outcome: Outcome) => void): void;
  /** Starts a service of this node if it sleeps. */
  wake(service: string): void;
  log(line: string): void;
}
