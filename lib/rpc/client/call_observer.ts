import type { CellError } from "../../base/mod.ts";
import type { FailedCall } from "./pending_call.ts";

/** Stands for the time of a call that no observer has seen begin. */
export const UNOBSERVED = -1;

/** A call of one of the service's own methods, while it waits for its answer. */
export interface RunningCall extends FailedCall {
  /** What `CallObserver.onBegin` returned. */
  readonly timedAt: number;
  /** Its request has left, so its end may say something of the server. */
  readonly isSent: boolean;
  readonly hasStreams: boolean;
  /** When the first item of a timed call arrived. */
  readonly answeredAt?: number | undefined;
  /** When it ends for its deadline, in milliseconds of `performance.now`. */
  readonly deadlineAt: number;
  /** The deadline without that of the call that it is part of. */
  readonly ownDeadlineAt: number;
  /** Whether it is a first attempt, has single values and is not over. */
  readonly canBeHedged: boolean;
  /** Begins another attempt beside it, as its caller would. `onOver` hears how this call ends. */
  beginHedge<T>(attempt: () => T, onOver: (error: CellError | undefined) => void): T;
  /** Cancels the call and gives its caller `answer` instead. `isError`: its server is to count it as one. */
  yieldToHedge(answer: Promise<unknown>, isError: boolean): void;
}

/** Sees every call of one client begin and end. It is told while frames are read, so it must not make calls. */
export interface CallObserver {
  /** Returns the time, in milliseconds of `performance.now`, or 0 for a call that it does not time. */
  onBegin(): number;
  /** `error` is undefined for a call that succeeded. */
  onEnd(call: RunningCall, error: CellError | undefined): void;
}
