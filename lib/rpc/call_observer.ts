import { CellError } from "../base/mod.ts";
import type { FailedCall } from "./pending_call.ts";

/** Stands for the time of a call that no observer has seen begin. */
export const UNOBSERVED = -1;

/** How a call ends, for its observer, when another attempt was faster. */
export const OVERTAKEN: CellError = new CellError("CANCELLED", "another instance has answered first");

/** The cause of a cancel at the caller's deadline. The handler sees CANCELLED; the call and its nested ones count as late. */
export const LATE: CellError = new CellError("DEADLINE_EXCEEDED", "the caller's deadline has passed");

/** A call of one of the service's own methods, while it waits for its answer. */
export interface RunningCall extends FailedCall {
  /** What `CallObserver.onBegin` returned. */
  readonly timedAt: number;
  /** Its request has left, so its end may say something of the server. */
  readonly isSent: boolean;
  readonly hasStreams: boolean;
  /** When it ends for its deadline, in milliseconds of `performance.now`. */
  readonly deadlineAt: number;
  /** Whether it is a first attempt, has single values and is not over. */
  readonly mayHaveRival: boolean;
  /** Begins another attempt beside it, as its caller would. `onOver` hears how this call ends. */
  beginRival<T>(attempt: () => T, onOver: (error: CellError | undefined) => void): T;
  /** Cancels the call and gives its caller `answer` instead. `isError`: its server is to count it as one. */
  concede(answer: Promise<unknown>, isError: boolean): void;
}

/** Sees every call of one client begin and end. It is told while frames are read, so it must not make calls. */
export interface CallObserver {
  /** Returns the time, in milliseconds of `performance.now`, or 0 for a call that it does not time. */
  onBegin(): number;
  /** `error` is undefined for a call that succeeded. */
  onEnd(call: RunningCall, error: CellError | undefined): void;
}
