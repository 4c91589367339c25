/** The HTTP listener: calls of services, and the routes of the other parts. */
export { serveHttp } from "./serve_http.ts";
