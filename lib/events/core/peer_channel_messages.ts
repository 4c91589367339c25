/**
 * The messages on a channel. The node that opens a channel sends requests; the other node sends replies, and a report
 * first. A channel delivers in order or ends. Handlers are named by `handlerId`.
 */

/** One attempt of one event at one instance. */
export interface Delivery {
  readonly kind: "deliver";
  /** Comes back with the outcome. */
  readonly ticket: number;
  readonly handler: string;
  /** The instance's name on its node. */
  readonly instance: string;
  readonly id: string;
  readonly key: string | null;
  /** From 1. */
  readonly attempt: number;
  readonly publishedAtMs: number;
  /** See `urgencyOf`. */
  readonly urgency: number;
  /** Instances have died with this event more than once. An instance runs one such event at a time. */
  readonly isSuspect: boolean;
  readonly payload: Uint8Array;
}

/** The end of an attempt. */
export interface Outcome {
  /**
   * - "failed": the handler threw an error that is retryable; "rejected": one that is not.
   * - "crashed": the instance died with the event.
   * - "returned": the instance is gone; "refused": it has no headroom now. The handler has not started, except
   *   in `INTERRUPTED`.
   */
  readonly result: "done" | "failed" | "rejected" | "crashed" | "returned" | "refused";
  /** Of the error; both are empty without one. */
  readonly code: string;
  readonly message: string;
}

/** An outcome that has no error. */
export function plainOutcome(result: Outcome["result"]): Outcome {
  return { result, code: "", message: "" };
}

/** The agent ended the instance while the handler ran. An older publisher's node treats this as a plain "returned". */
export const INTERRUPTED: Outcome = { result: "returned", code: "ABORTED", message: "the agent ended the instance" };

/** The cores and the memory of a node. */
export interface NodeResources {
  readonly cores: number;
  readonly memoryBytes: number;
  readonly freeCores: number;
  readonly freeBytes: number;
}

/** One handler of one instance. */
export interface HandlerReport {
  readonly handler: string;
  readonly isSlow: boolean;
  /** Shards that the instance has given away because it was slow; `to` is a `Consumer.id`. */
  readonly moved: readonly { readonly shard: number; readonly to: string }[];
}

/** One instance that takes events. */
export interface InstanceReport {
  readonly name: string;
  /** The share of the shards of a release on trial; null for any other. */
  readonly share: number | null;
  /** From 0 to 1. */
  readonly busy: number;
  /** Events that wait for it on its node, by level. */
  readonly waiting: readonly number[];
  readonly handlers: readonly HandlerReport[];
}

/** A node's instances. */
export interface NodeReport {
  readonly kind: "report";
  readonly room: NodeResources;
  readonly instances: readonly InstanceReport[];
}

/** Asks for a shard, or grants it: see `ShardLocks`. */
export interface ShardMessage<Kind> {
  readonly kind: Kind;
  readonly ticket: number;
  readonly handler: string;
  readonly shard: number;
}

/** From the node that opened the channel. */
export type ChannelRequest = Delivery | ShardMessage<"claim"> | { readonly kind: "wake"; readonly handler: string };

/** To the node that opened the channel. */
export type ChannelReply =
  | NodeReport
  | ShardMessage<"grant">
  | ({ readonly kind: "outcome"; readonly ticket: number } & Outcome);

/** In the place of a node's id: this node. A node without a network has no id. */
export const LOCAL = "";
