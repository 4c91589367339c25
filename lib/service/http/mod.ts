/**
 * The worker's side of HTTP: the handlers of the proxy methods (`../proxy_protocol`). A request is answered by a static
 * file, or by the service's *source*: a program that listens on a port, or a module's default export with `fetch`.
 *
 * Every response is written to a `Reply`, the result stream of its call. A reply is a `PushedStream` instead of a
 * generator, so a small response is one part and needs no promise, and a source is notified of a cancellation at once.
 *
 * The client to a program speaks HTTP/1.1 on plain sockets (`exchange.ts`, `response_parser.ts`, `connection_pool.ts`).
 * After status 101 its connection carries a WebSocket (`websocket_bridge.ts`) or raw bytes (`upgrade_bridge.ts`).
 * An export is called directly (`fetch_source.ts`). Its WebSockets and `routes` need a `Bun.serve`, which the same
 * client reaches at a Unix socket (`private_server.ts`).
 *
 * **The worker checks a site's `allow_from` and password** (`site_guard.ts`), before it looks at host or path. The gateway
 * adds a header of its own for each. A request without that header is refused.
 * The gateway has a new visitor's credentials confirmed first, because another release may have no guard.
 *
 * **Rejected alternatives.**
 * - Comparing the password in the gateway: every node would need the secret, and a late record would leave the site open.
 * - `fetch` as the client: it adds headers, joins repeated ones, and resolves `..` in the path.
 * - The runtime's `WebSocket` as the client: it hides the program's refusal of a handshake, and has no backpressure.
 */
export { type FetchExport, isFetchExport } from "./fetch_export.ts";
export { type HttpOptions, type HttpService, serveHttp } from "./serve_http.ts";
export type { SiteGuard } from "./site_guard.ts";
