import type { CellError } from "../../base/mod.ts";
import type { CallOptions } from "./call_options.ts";

/** The `timedAt` of a call whose start no observer has seen. */
export const UNOBSERVED = -1;

/** A failed call, with the data needed to retry it. */
export interface FailedCall {
  readonly name: string;
  readonly args: readonly unknown[];
  readonly options: CallOptions | undefined;
  /** Whether no item of the caller's stream has been read yet. */
  readonly isUnread: boolean;
  /**
   * The time of the call, in milliseconds of `performance.now`. It may be later than the true time, but never earlier.
   */
  readonly madeAt: number;
}

/** A call in flight to one of the service's own methods, as opposed to a reserved one. */
export interface RunningCall extends FailedCall {
  /** The time that `CallObserver.onBegin` returned. */
  readonly timedAt: number;
  /** Whether the request was sent. Only then does the outcome reflect on the server. */
  readonly isSent: boolean;
  readonly hasStreams: boolean;
  /**
   * When the first item of the response stream arrived, in milliseconds of `performance.now`. Set only if the observer
   * times this call.
   */
  readonly answeredAt?: number | undefined;
  /** The call's deadline, in milliseconds of `performance.now`. */
  readonly deadlineAt: number;
  /** The call's own deadline, ignoring the deadline inherited from its parent call. */
  readonly ownDeadlineAt: number;
  /** Whether the call is an unfinished first attempt without streams. */
  readonly canBeHedged: boolean;
  /** Starts a second attempt in the caller's context. `onOver` is called when this call ends. */
  beginHedge<T>(attempt: () => T, onOver: (error: CellError | undefined) => void): T;
  /** Cancels this call and gives its caller `answer` instead. With `isError`, the server counts the call as failed. */
  yieldToHedge(answer: Promise<unknown>, isError: boolean): void;
}

/**
 * Observes the start and end of every call of a client. It is called while frames are being read, so it must not make
 * calls.
 */
export interface CallObserver {
  /**
   * Called when a call starts. Returns the start time in milliseconds of `performance.now`, or 0 if the observer does
   * not time this call.
   */
  onBegin(): number;
  /** `error` is undefined for a call that succeeded. */
  onEnd(call: RunningCall, error: CellError | undefined): void;
}
