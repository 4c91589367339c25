/**
 * HTTP requests, WebSockets and TCP connections as calls. `docs/internals/protocol.md` has the messages.
 *
 * A service with `[cell.http]` or `[cell.tcp]` gets *proxy methods* in its schema, beside the typed ones. So balancing, retries,
 * waking, canaries, draining, encryption, the relay, traces and figures treat a request as they treat any call.
 *
 * Programs that list a service's methods for people, or generate clients, hide the proxy methods with `withoutProxyMethods`.
 *
 * **Turned down.**
 * - Method indexes outside the schema, like those of `hello` and `stats`: the balancer, the counters and the rules for
 *   retries all go by the schema.
 * - One method for all requests: a call with a stream parameter cannot be repeated, and `idempotent` belongs to a method.
 */
export type {
  HealthSettings,
  ImageSettings,
  PeerNames,
  PortTable,
  ProgramSettings,
  RequestHead,
  ResponseHead,
  ResponsePart,
  SidecarImage,
  SocketMessage,
  SocketPart,
} from "./types.ts";
export { ERROR_PAGE_BYTES_MAX } from "./types.ts";
export { compareServedSchemas, MOVED_NAMES_ADVICE } from "./compare_served_schemas.ts";
export * from "./proxy_methods.ts";
export { EXPOSED_PORTS_MAX, OUT_MS_MAX, type ProgramReport, programReportIn } from "./program_report.ts";
export { type Crash, CRASHES_MAX, type SidecarReport } from "./sidecar_report.ts";
export { programEvents, programSchema } from "./program_schema.ts";
export { failureIn, withFailure } from "./failure_header.ts";
export * from "./deploy_visit.ts";
export * from "./guard_headers.ts";
export * from "./upgrades.ts";
export { CHANGED_SECRETS_FILE, replacedUser, STAND_IN_ROLE, standInSecretOf } from "./database_logins.ts";
