/**
 * `/openapi.json`: the services that a request may call, as OpenAPI 3.1.
 *
 * The document is made from the schemas at each request, so it is never older than the services. It describes the JSON that
 * the gateway writes. The gateway reads more: see the table in `lib/schema/json`.
 */
export { serveOpenApi } from "./serve_openapi.ts";
