/**
 * The reason of an error is what Cell's own code decides by when the error's code says too little. No decision reads
 * a message.
 *
 * A reason travels in the error frame, and survives a handler that passes the error on. It is neither in `data` nor a
 * property of the error: both belong to the application, which may have a `reason` of its own.
 */
import { CellError, type CellErrorOptions } from "./errors.ts";
import { olderReason } from "./older_error_sentences.ts";
import { markForFrameworks } from "./outage_response.ts";

/** The kinds of reasons. Their names are on the wire. A receiver ignores a kind that it does not know. */
export const REASON_KINDS = [
  /** No instance of the service took the call, or the instance was lost before it answered. */
  "unserved",
  /** The service lacks the method, as an older version of it may. */
  "no-method",
  /** A member of the store reaches too few of the others. */
  "no-majority",
  /** The cluster has no store. */
  "no-store",
  /** The call's time ran out at an instance, or would have. */
  "late",
  /** An instance failed because of its machine, so the same release may run on another node. */
  "machine",
  /** The `cell` of another machine lacks the command that serves `--remote`. */
  "no-remote",
  /** sudo needs a password, and there is no terminal to ask at. */
  "no-terminal",
  /** A name is unknown, and close to a known one. */
  "misspelt",
  /** The environment names a transport that does not exist. */
  "transport-variable",
  /** An option of a role, or its variable, has a wrong value. */
  "role-option",
  /** The disk of a follower has no room for the owner's changes. */
  "disk-full",
] as const;

/** Why an error occurred. */
export interface Reason {
  readonly kind: (typeof REASON_KINDS)[number];
  /** The service that the error is about, if that is known. */
  readonly service?: string;
}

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

/** The reason of a thrown value, also if it came from an older version of Cell. An application's own error has none. */
export function reasonOf(thrown: unknown): Reason | undefined {
  return thrown instanceof CellError ? reasons.get(thrown) ?? olderReason(thrown) : undefined;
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
