import { type CellError, certainlyNotStarted, type Code } from "../../../base/mod.ts";
import { type Outcome, PUSH_BACK_MS_MAX } from "../core/mod.ts";

/**
 * The error codes that count against an instance. All other codes blame the call, which other instances would reject
 * too.
 */
const FAILURES: ReadonlySet<Code> = new Set(["UNKNOWN", "INTERNAL", "DATA_LOSS", "UNAVAILABLE", "DEADLINE_EXCEEDED"]);

/** Classifies a call's error for the balancer. */
export function outcomeOf(error: CellError): Outcome {
  if (isRefusal(error)) return "refused";
  // Treat a cancellation by `AbortSignal.timeout` like a missed deadline.
  if (error.code === "CANCELLED") {
    return (error.cause as Error | undefined)?.name === "TimeoutError" ? "failed" : "withdrawn";
  }
  return isFailure(error) ? "failed" : "rejected";
}

/** Whether an error blames the instance, not the call. */
export function isFailure({ code }: CellError): boolean {
  return FAILURES.has(code);
}

/** Whether an instance refused a call because it is overloaded, so that another instance may accept it. */
export function isRefusal(error: CellError): boolean {
  if (error.code !== "RESOURCE_EXHAUSTED") return false;
  return retryAfterMs(error) !== undefined ||
    (certainlyNotStarted(error) && fieldOf(error, "limit") !== "messageBytesMax");
}

/** Returns the back-off that a refusal requests, if any. */
export function retryAfterMs(error: CellError): number | undefined {
  const delayMs = error.code === "RESOURCE_EXHAUSTED" ? fieldOf(error, "retryAfterMs") : undefined;
  return typeof delayMs === "number" && delayMs >= 0 ? Math.min(delayMs, PUSH_BACK_MS_MAX) : undefined;
}

/** A field of an error's data; undefined where the data is no object. */
export function fieldOf({ data }: CellError, name: "limit" | "reason" | "retryAfterMs"): unknown {
  return typeof data === "object" && data !== null ? (data as { [field: string]: unknown })[name] : undefined;
}
