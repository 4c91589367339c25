import { CellError, type Code, jsonText, notStartedError, SECOND } from "../../base/mod.ts";
import { toJson } from "../../schema/json/mod.ts";
import { causedBy } from "./failure_reason.ts";

/** The HTTP status of each code, as in google/rpc/code.proto. */
export const HTTP_STATUS: { readonly [code in Code]: number } = {
  CANCELLED: 499,
  UNKNOWN: 500,
  INVALID_ARGUMENT: 400,
  DEADLINE_EXCEEDED: 504,
  NOT_FOUND: 404,
  ALREADY_EXISTS: 409,
  PERMISSION_DENIED: 403,
  RESOURCE_EXHAUSTED: 429,
  FAILED_PRECONDITION: 400,
  ABORTED: 409,
  OUT_OF_RANGE: 400,
  UNIMPLEMENTED: 501,
  INTERNAL: 500,
  UNAVAILABLE: 503,
  DATA_LOSS: 500,
  UNAUTHENTICATED: 401,
};

/** The headers of every JSON answer. */
export const JSON_HEADERS = {
  "Content-Type": "application/json",
  "Cache-Control": "no-store",
  "X-Content-Type-Options": "nosniff",
} as const;

/** The message for a fault of the gateway itself, whose own text may name files of its machine. */
const OWN_FAILURE = "the gateway failed. Its log has the reason under the id in X-Forwarded-Cell-Request-Id";

/** A refusal for which HTTP has a more exact status than that of its code, such as 405 and 413. */
export class HttpError extends CellError {
  constructor(readonly status: number, code: Code, message: string, readonly headers: Record<string, string> = {}) {
    super(code, message, { data: { started: false } });
  }
}

/** The error for a request that reached no method. */
export function refusal(code: Code, message: string, data: object = {}): CellError {
  return notStartedError(code, message, { data });
}

/** An error as clients get it. */
export function errorBody({ code, message, data }: CellError): { code: Code; message: string; data: unknown } {
  return { code, message, data: toJson(data, { kind: "unknown" }, {}) };
}

/** The answer for anything that was thrown: its status, and `{code, message, data}`. */
export function errorResponse(thrown: unknown): Response {
  const error = thrown instanceof CellError ? thrown : causedBy(new CellError("INTERNAL", OWN_FAILURE), thrown);
  const headers = new Headers({ ...JSON_HEADERS, ...(error instanceof HttpError && error.headers) });
  const waitMs = (error.data as { retryAfterMs?: unknown } | null | undefined)?.retryAfterMs;
  if (Number.isFinite(waitMs)) headers.set("Retry-After", String(Math.max(1, Math.ceil(Number(waitMs) / SECOND))));
  if (error.code === "UNAUTHENTICATED") headers.set("WWW-Authenticate", 'Bearer realm="cell"');
  const status = error instanceof HttpError ? error.status : HTTP_STATUS[error.code];
  return causedBy(new Response(`${jsonText(errorBody(error))}\n`, { status, headers }), error);
}

/** Text of a request, quoted and cut, for a message. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}...` : text);
}
