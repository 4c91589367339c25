import type { CellError } from "../../../base/mod.ts";
import type { CallOptions, RpcClient } from "../../client/mod.ts";
import { certainlyNotStarted, fieldOf, isRefusal } from "../errors/call_outcome.ts";
import type { Need } from "../pool/mod.ts";
import type { RemoteCallOptions } from "../remote_service_interface.ts";

/** A call as the retries see it. */
export interface Request<T> extends Need {
  /** What is attempted, for errors. */
  readonly what: string;
  /** Asks about the service, and does no harm twice. */
  readonly isQuestion: boolean;
  readonly options: RemoteCallOptions;
  /** Whether the arguments can be sent once more. */
  canReplay(): boolean;
  invoke(client: RpcClient, options: CallOptions): Promise<T>;
}

/** What a retry decision is about. */
export type RequestKind = Pick<Request<unknown>, "method" | "isQuestion">;

/**
 * What may be done about a call that failed:
 *
 * - "again": send it anew, at once to another instance, else after a while. Its instance was leaving and never saw it.
 * - "lost": the same, as one of its attempts. Its instance ended with it, and it does no harm twice.
 * - "retry": make another attempt, if the budget allows. A living instance has refused it, or has failed an idempotent call.
 * - "other species": make it on an instance with another schema, if there is one. This one's does not fit the caller.
 * - "never": the error is the answer.
 */
export type RetryDecision = "again" | "lost" | "retry" | "other species" | "never";

/** The retry decision on a call that `client` could not be asked at all: there was none. */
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
      if (isNotStarted) return client.draining ? "again" : "retry";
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

/** Whether the instance that would run the call again says that it does no harm: another version may serve the name by now. */
export async function isServedIdempotent(client: RpcClient, { method, isQuestion }: RequestKind): Promise<boolean> {
  return isQuestion || (await client.servedSchema()).methods[method!]?.idempotent === true;
}

async function isIdempotent(client: RpcClient, { method, isQuestion }: RequestKind): Promise<boolean> {
  try {
    return isQuestion || (await client.schema()).methods[method!]?.idempotent === true;
  } catch {
    // The connection broke before the schema had arrived: then the call was never made, but nobody can vouch for that.
    return false;
  }
}

function otherSpecies({ method }: RequestKind): RetryDecision {
  return method === undefined ? "never" : "other species";
}
