/** Traces as the page gets them. */

/** A time range within a trace. */
export interface Interval {
  /** The time since the trace's start. */
  readonly offsetMs: number;
  readonly durationMs: number;
}

/** One step of a trace. */
export interface TraceRow extends Interval {
  readonly depth: number;
  readonly kind: "request" | "call" | "handler" | "publish" | "event";
  readonly service: string;
  readonly name: string;
  readonly code: string;
  /** The message of the step's error; null if it has none. */
  readonly message: string | null;
  /** The time inside the service; null if only its caller has recorded the step. */
  readonly work: Interval & { readonly instance: string; readonly node: string } | null;
  /** The times in which the caller had no instance of the service to go to. */
  readonly waits: readonly Interval[];
}

/** A trace in the list. It has the name of its first step, the duration of its longest, and its first error. */
export interface TraceSummary extends Pick<TraceRow, "kind" | "service" | "name" | "code" | "message" | "durationMs"> {
  readonly id: string;
  /** The start time, in epoch milliseconds. */
  readonly startMs: number;
  readonly isStream: boolean;
  readonly steps: number;
}

/** A trace with all its steps, as the waterfall chart shows it. */
export interface Trace {
  readonly summary: TraceSummary;
  /** Each step is followed by the steps that it has caused. */
  readonly rows: readonly TraceRow[];
  readonly isCut: boolean;
  /** The id that the trace's request has in log lines; null if it began otherwise. */
  readonly request: string | null;
}

/** The answer of `/_cell/traces`. */
export interface TracesAnswer {
  readonly slowest: readonly TraceSummary[];
  /** The trace that was asked for, if the gateway has it. Without an id, the slowest. */
  readonly chosen: Trace | null;
  /** The nodes that gave no spans, each as "NAME (CODE)". */
  readonly missing: readonly string[];
}
