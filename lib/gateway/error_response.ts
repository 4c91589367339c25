import { type Code, toCellError } from "../base/mod.ts";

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

/** The answer for anything that was thrown: its status, and `{code, message, data}`. */
export function errorResponse(thrown: unknown): Response {
  const { code, message } = toCellError(thrown, "INTERNAL");
  return Response.json({ code, message, data: null }, { status: HTTP_STATUS[code] });
}
