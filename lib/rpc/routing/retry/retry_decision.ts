import { type CellError, certainlyNotStarted, hasReason } from "../../../base/mod.ts";
import type { CallOptions, RpcClient } from "../../client/mod.ts";
import { fieldOf, isRefusal } from "../errors/call_outcome.ts";
import type { Need } from "../pool/mod.ts";
import type { RemoteCallOptions } from "../remote_service_interface.ts";

/** A call in the form in which `RetriedCall` can repeat it. */
export interface Request<T> extends Need {
  /** A description of the operation, for error messages. */
  readonly what: string;
  /** Whether this is a query about the service, such as its schema, which is always safe to repeat. */
  readonly isQuestion: boolean;
  /** Whether the caller expects a stream of results. */
  readonly isStream?: boolean;
  readonly options: RemoteCallOptions;
  /** Whether the arguments can be sent once more. */
  canReplay(): boolean;
  invoke(client: RpcClient, options: CallOptions): Promise<T>;
}

/** The fields of a request on which a retry decision depends. */
export type RequestKind = Pick<Request<unknown>, "method" | "isQuestion">;

/**
 * How a failed call may be retried:
 *
 * - "again": resend it, at once to another instance or else after a delay. Its instance was draining and never saw it,
 *   or has to wait for its agent.
 * - "lost": like "again", but it uses an attempt. Its instance died during the call, and the method is idempotent.
 * - "retry": make another attempt if the budget allows. A live instance has refused the call, or has failed an
 *   idempotent call.
 * - "other species": send it to an instance with another schema, if there is one. This instance's schema is
 *   incompatible.
 * - "never": return the error to the caller.
 */
export type RetryDecision = "again" | "lost" | "retry" | "other species" | "never";

/** Returns the retry decision for a call that failed before it had a connection. */
export function retryDecisionWithoutClient({ code }: CellError): RetryDecision {
  return code === "UNAVAILABLE" || code === "NOT_FOUND" ? "again" : "never";
}

/** The retry decision on a call that failed with `error` on `client`. */
export async function retryDecisionOn(
  error: CellError,
  client: RpcClient,
  request: RequestKind,
): Promise<RetryDecision> {
  const isNotStarted = certainlyNotStarted(error);
  switch (error.code) {
    case "UNAVAILABLE":
      if (isNotStarted) return client.draining || hasReason(error, "unidentified") ? "again" : "retry";
      if (!client.draining && !error.retryable) return "never";
      return await isIdempotent(client, request) ? client.draining ? "lost" : "retry" : "never";
    case "RESOURCE_EXHAUSTED":
      return isRefusal(error) && (isNotStarted || await isIdempotent(client, request)) ? "retry" : "never";
    case "FAILED_PRECONDITION":
      return isNotStarted && fieldOf(error, "reason") === "gene" ? otherSpecies(request) : "never";
    case "NOT_FOUND":
      return isNotStarted ? otherSpecies(request) : "never";
    default:
      return "never";
  }
}

/**
 * Whether the method is idempotent in the schema of the instance that would get the retry, which may be another
 * version.
 */
export async function isServedIdempotent(client: RpcClient, { method, isQuestion }: RequestKind): Promise<boolean> {
  return isQuestion || (await client.servedSchema()).methods[method!]?.idempotent === true;
}

async function isIdempotent(client: RpcClient, { method, isQuestion }: RequestKind): Promise<boolean> {
  try {
    return isQuestion || (await client.schema()).methods[method!]?.idempotent === true;
  } catch {
    // The connection broke before the schema arrived, so it is unknown whether a retry is safe.
    return false;
  }
}

function otherSpecies({ method }: RequestKind): RetryDecision {
  return method === undefined ? "never" : "other species";
}
