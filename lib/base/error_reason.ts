/**
 * The reason of an error is what Cell's own code decides by when the error's code says too little. No decision reads
 * a message.
 *
 * A reason travels in the error frame, and survives a handler that passes the error on. It is neither in `data` nor a
 * property of the error: both belong to the application, which may have a `reason` of its own.
 */
import { CellError, type CellErrorOptions } from "./errors.ts";
import { markForFrameworks } from "./outage_response.ts";
import type { Reason } from "./reason_kinds.ts";

const OUTAGES: ReadonlySet<Reason["kind"]> = new Set(["unserved", "no-method", "no-majority", "no-store", "machine"]);
/** The maximum number of causes that `outageOf` follows. They may form a circle. */
const CAUSES_MAX = 8;

const reasons = new WeakMap<CellError, Reason>();

/** Gives an error its reason, if there is one, and returns the error. */
export function withReason(error: CellError, reason: Reason | undefined): CellError {
  if (reason === undefined) return error;
  reasons.set(error, reason);
  if (OUTAGES.has(reason.kind)) {
    markForFrameworks(error, `${reason.service ?? "a service"}, which it needs, is not available`);
  }
  return error;
}

/** The reason of a thrown value. An application's own error has none. */
export function reasonOf(thrown: unknown): Reason | undefined {
  return thrown instanceof CellError ? reasons.get(thrown) : undefined;
}

/** Whether a thrown value has a reason of this kind. */
export function hasReason(thrown: unknown, kind: Reason["kind"]): boolean {
  return reasonOf(thrown)?.kind === kind;
}

/**
 * The reason of a thrown value if the cluster has failed, and not the application or its caller. It follows the `cause`
 * of plain errors, but not that of a `CellError`, with which an application has chosen its answer.
 */
export function outageOf(thrown: unknown): Reason | undefined {
  for (let n = 0; n < CAUSES_MAX && thrown instanceof Error && !(thrown instanceof CellError); n++) {
    thrown = thrown.cause;
  }
  const reason = reasonOf(thrown);
  return reason !== undefined && OUTAGES.has(reason.kind) ? reason : undefined;
}

/** Gives an error the reason that `service` has not served a call, unless it has a more exact one. Returns the error. */
export function unserved(error: CellError, service: string): CellError {
  return withReason(error, { kind: "unserved", service, ...reasonOf(error) });
}

/** Returns a copy of an error with some fields changed. It keeps the reason, and has the original as its default cause. */
export function amended(error: CellError, changes: CellErrorOptions & { readonly message?: string }): CellError {
  const options = { retryable: error.retryable, data: error.data, cause: error, ...changes };
  return withReason(new CellError(error.code, changes.message ?? error.message, options), reasonOf(error));
}
