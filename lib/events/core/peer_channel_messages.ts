/**
 * The messages on a channel. The node that opens a channel sends requests; the other node sends replies, and a report
 * first. A channel delivers in order or ends. Handlers are named by `handlerId`.
 */

/** One attempt to deliver an event to an instance. */
export interface Delivery {
  readonly kind: "deliver";
  /** Identifies the delivery. The outcome carries the same number. */
  readonly ticket: number;
  readonly handler: string;
  /** The instance's name on its node. */
  readonly instance: string;
  readonly id: string;
  readonly key: string | null;
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  readonly publishedAtMs: number;
  /** The event's priority level, raised by the time that it has waited. See `urgencyOf`. */
  readonly urgency: number;
  /**
   * Whether instances have crashed more than once while running this event. An instance runs one such event at a time.
   */
  readonly isSuspect: boolean;
  readonly payload: Uint8Array;
}

/** The result of a delivery attempt. */
export interface Outcome {
  /**
   * - "failed": the handler threw an error that is retryable; "rejected": one that is not.
   * - "crashed": the instance died with the event.
   * - "returned": the instance is gone; "refused": it has no headroom now. The handler has not started, except
   *   in `INTERRUPTED`.
   */
  readonly result: "done" | "failed" | "rejected" | "crashed" | "returned" | "refused";
  /** The error's code. `code` and `message` are empty if there was no error. */
  readonly code: string;
  readonly message: string;
}

/** An outcome that has no error. */
export function plainOutcome(result: Outcome["result"]): Outcome {
  return { result, code: "", message: "" };
}

/** The outcome of a delivery whose instance the agent stopped while the handler ran. */
export const INTERRUPTED: Outcome = { result: "returned", code: "ABORTED", message: "the agent ended the instance" };

/** The cores and the memory of a node. */
export interface NodeResources {
  readonly cores: number;
  readonly memoryBytes: number;
  readonly freeCores: number;
  readonly freeBytes: number;
}

/** The reported state of one handler in one instance. */
export interface HandlerReport {
  readonly handler: string;
  readonly isSlow: boolean;
  /** The shards that were moved away from the instance because it was slow. `to` is the new owner's `Consumer.id`. */
  readonly moved: readonly { readonly shard: number; readonly to: string }[];
}

/** The reported state of one instance that handles events. */
export interface InstanceReport {
  readonly name: string;
  /** The fraction of the shards that the instance's release gets as a canary; null if it is not a canary. */
  readonly share: number | null;
  /** The instance's utilization, from 0 to 1. */
  readonly busy: number;
  /** The number of events queued for the instance on its node, by priority level. */
  readonly waiting: readonly number[];
  readonly handlers: readonly HandlerReport[];
}

/** A node's periodic report of its resources and instances. */
export interface NodeReport {
  readonly kind: "report";
  readonly room: NodeResources;
  readonly instances: readonly InstanceReport[];
}

/** A message that requests ("claim") or grants the lock on one shard of a handler's keys. See `ShardLocks`. */
export interface ShardMessage<Kind> {
  readonly kind: Kind;
  readonly ticket: number;
  readonly handler: string;
  readonly shard: number;
}

/** A message from the node that opened the channel. */
export type ChannelRequest = Delivery | ShardMessage<"claim"> | { readonly kind: "wake"; readonly handler: string };

/** A message to the node that opened the channel. */
export type ChannelReply =
  | NodeReport
  | ShardMessage<"grant">
  | ({ readonly kind: "outcome"; readonly ticket: number } & Outcome);

/** The pseudo node id that means "this node". A node without a network has no real id. */
export const LOCAL = "";
