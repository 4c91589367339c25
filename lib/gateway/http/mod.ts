/**
 * The HTTP listener: calls of services, and the routes of the other parts.
 *
 * **A call is `/SERVICE/METHOD`**, and passes these steps: the gate; the service's schema (`service_clients.ts`); the
 * arguments, from the body or the query; the call; and the response as JSON, server-sent events, JSON lines or
 * WebSocket messages. The gateway is an ordinary client, so balancing, retries, deadlines and access lists work as for
 * every caller.
 *
 * **Only users' services can be called.** The agent and the roles trust the members of a cluster, and HTTP clients are
 * not members. A role is recognized by the schema that its instance serves, so deploying it under another name does not
 * expose it.
 *
 * **All buffers are bounded.** A stream moves at the pace of its slower end. Request bodies have an individual and a
 * combined size limit.
 */
export { type RequestTarget, requestTarget } from "./request_target.ts";
export { serveHttp, type SiteServing } from "./serve_http.ts";
export { serveLocalSite } from "./local_site.ts";
export { ServiceClients } from "./service_clients.ts";
export { serveUsedSite } from "./used_site.ts";
