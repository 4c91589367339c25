/** What the visitor of a site gets when the application's handler lets an outage pass. */

const STATUS = 503;

/** The response for an outage. It names nothing inside the cluster. */
export function outageResponse(): Response {
  return new Response("503 Service Unavailable\n", { status: STATUS, headers: { "Retry-After": "5" } });
}

/**
 * Makes the default error handler of a web framework answer an error with 503. Express reads `status`. Hono calls
 * `getResponse`, and then does not log the error itself. Neither property is enumerable.
 */
export function markForFrameworks(error: Error): void {
  for (const [name, value] of Object.entries({ status: STATUS, getResponse })) {
    if (!(name in error)) Reflect.defineProperty(error, name, { value, writable: true, configurable: true });
  }
}

function getResponse(this: Error): Response {
  console.error(this);
  return outageResponse();
}
