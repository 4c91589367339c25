/** The response to a site's visitor when the application's handler lets an outage pass. */

const STATUS = 503;
const RETRY = { "Retry-After": "5" };
const REASON_LENGTH_MAX = 1000;

/** The body of the response for an outage. */
export const OUTAGE_TEXT = "503 Service Unavailable\n";
/**
 * Marks a response about an outage, with the value of a `failureMark`. If the response is a framework's default page,
 * which may name nodes, the worker replaces it.
 */
export const OUTAGE_HEADER = "cell-outage";
/** Marks a 5xx that Cell has made inside an instance. The worker takes its value as the reason for the gateway's log. */
export const FAILURE_MARK = "cell-failure";

/** The name and value of the header `FAILURE_MARK`. */
export function failureMark(reason: string): [string, string] {
  return [FAILURE_MARK, encodeURIComponent(reason.slice(0, REASON_LENGTH_MAX).toWellFormed())];
}

/** The response for an outage. It names nothing inside the cluster. */
export function outageResponse(): Response {
  return new Response(OUTAGE_TEXT, { status: STATUS, headers: RETRY });
}

/**
 * Makes the default error handler of a web framework answer an error with 503. Express and Fastify read `statusCode`
 * and `headers`. Hono calls `getResponse`, and then does not log the error itself. No property is enumerable.
 *
 * The error gets no `status`: many handlers of applications show visitors the message of an error that has one.
 */
export function markForFrameworks(error: Error, reason: string): void {
  const mark = failureMark(reason);
  const headers = { ...RETRY, [OUTAGE_HEADER]: mark[1] };
  const getResponse = (): Response => {
    console.error(error);
    const response = outageResponse();
    response.headers.set(...mark);
    return response;
  };
  for (const [name, value] of Object.entries({ statusCode: STATUS, headers, getResponse })) {
    if (!(name in error)) Reflect.defineProperty(error, name, { value, writable: true, configurable: true });
  }
}
