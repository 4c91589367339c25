import { isRequestId, REQUEST_ID_LENGTH } from "../../host/logs/mod.ts";

/**
 * The header with a request's id, both to the program and in the response. Gateways of all versions remove a visitor's
 * `X-Forwarded-*` headers, and add no others.
 */
export const REQUEST_ID_HEADER = "x-forwarded-cell-request-id";

/** The number of ids that one call of the system's random source yields. */
const IDS_PER_DRAW = 256;
/** The key of the id in a request. A `WeakMap` would cost each request an entry. */
const ID = Symbol("id");

type IdentifiedRequest = Request & { [ID]?: string };

const random = Buffer.alloc(IDS_PER_DRAW * REQUEST_ID_LENGTH / 2);
let usedBytes = random.length;

/** The id of a request, which the first call draws. No header of the client has a part in it. */
export function requestIdOf(request: IdentifiedRequest): string {
  return request[ID] ??= drawId();
}

/** Gives a request the id of the request that has caused it. Ignores text that is no id. */
export function withRequestId(request: IdentifiedRequest, id: string | null): Request {
  if (id !== null && isRequestId(id)) request[ID] = id;
  return request;
}

function drawId(): string {
  if (usedBytes === random.length) {
    crypto.getRandomValues(random);
    usedBytes = 0;
  }
  return random.toString("hex", usedBytes, usedBytes += REQUEST_ID_LENGTH / 2);
}
