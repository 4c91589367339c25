/**
 * The reverse proxy: requests for the services with `[cell.http]`, which are called *sites* here. `docs/services/http.md` is the manual.
 *
 * A request passes these steps:
 * 1. `site_table.ts` finds the site by Host and path. `site_directory.ts` keeps the table current.
 * 2. `request_head.ts` removes the hop-by-hop headers and sets `X-Forwarded-*`.
 * 3. `proxy_call.ts` calls a proxy method of the service (`lib/service/proxy_protocol`), over a connection of `lanes.ts`.
 * 4. `client_response.ts` turns the items into a response, or `proxied_socket.ts` into the messages of a WebSocket.
 * 5. At the public listeners, `response_compression.ts` compresses text.
 *
 * **Another upgrade than WebSocket becomes a tunnel** (`proxied_tunnel.ts`) once the program has answered 101. Until then it
 * is an ordinary request, with the same routes and guards. The runtime's server hands out no connection, so `hidden_parts.ts`
 * takes it from the server. The gateway refuses a request with a part that the runtime does not expose.
 *
 * **The gateway has no balancer of its own.** It is an ordinary caller, so it chooses, wakes and retries as every caller does.
 *
 * **A visitor stays with one release** while two overlap, because a page refers to files that only its own release has
 * (`visitor_router.ts`). A new visitor draws a *lot*, which gives a release on trial its share of the visitors. The cookie
 * then stores the *tag* of the release that has answered, which is the same on all nodes. A lot alone would not do: its
 * meaning changes with each wave of a roll-out. Other clients are split by request. If a release lacks a hashed asset, the
 * gateway asks the others.
 *
 * **A sticky site's visitor stays with one instance** (`sticky_cookie.ts`). The cookie names the instance. With a
 * consistent hash, each new instance would take sessions from the others.
 *
 * **Clients learn nothing of the cluster.** A failure is a status and its usual words, or the site's error page. The
 * reason goes to the gateway's log (`failure_log.ts`). The request's id connects the two: every listener passes its
 * responses through `HttpProxy.finish`.
 *
 * **Nothing is buffered without a bound.** A body moves at the pace of its slower end. The requests in flight, and the
 * responses that wait for their client, each have a limit.
 */
export { makePrivate } from "./canary_cookie.ts";
export { redirectResponse } from "./client_response.ts";
export { statusResponse } from "./error_page.ts";
export { isBodyHidden } from "./hidden_parts.ts";
export * from "./http_proxy.ts";
export { ClientWaits, heldBytesOf } from "./client_waits.ts";
export { CALLS_MAX } from "./lanes.ts";
export { GZIP_BYTES_MIN, takesGzip } from "./response_compression.ts";
export { SiteDirectory } from "./site_directory.ts";
export { hostName, type Site, type SiteMatch } from "./site_table.ts";
export { rememberInstance } from "./sticky_cookie.ts";
export { visitOf } from "./visit.ts";
export { cameByHttps } from "./request_head.ts";
