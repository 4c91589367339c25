/**
 * The role `gateway` serves web applications and typed services over HTTP and HTTPS, and shows the cluster to tools
 * that know Prometheus, Consul or DNS. These clients do not speak Cell's protocol and have no certificate.
 * `gateway.md`, `https.md`, `monitoring.md` and `discovery.md` in `docs/operating` are the manuals.
 *
 *     acme/          a client of certificate authorities
 *     certificates/  orders, renews and shares certificates; runs in the agent, with `acme/`
 *     delegation/    the delegated name, and which public nodes its answers have; runs in the agent
 *     settings/      reads and checks the settings; the agent checks them too
 *     http_mapping/  how arguments and errors are written in HTTP
 *     feed/          the stream from the agent: the cluster, the sites and the certificates
 *     cluster/       the gateway's view of the nodes and their services
 *     access/        the gate: Host, Origin and tokens
 *     context/       the `Gateway` that each serving part gets: routes, listeners, request counts
 *     openapi/       `/openapi.json`, made from the schemas
 *     websocket/     the WebSocket of a client
 *     proxy/         requests for services with `[cell.http]`, by Host and path
 *     http/          the listener, and calls as `/SERVICE/METHOD`, with their streams
 *     port/          a public listening socket whose certificates can change
 *     public/        the listeners at ports 80 and 443, which reach only published hosts; `[cell.ports]`; port 53
 *     catalog/       the cluster's services for Consul's API, DNS and Prometheus's discovery
 *     poller/        readings of the processes of all nodes, for the next three
 *     metrics/       `/metrics`: this node's processes
 *     dashboard/     the page at `/`: all nodes, and their findings
 *     notify/        posts those findings to webhooks; runs in the agent
 *     role/          starts the other parts
 *
 * **Every request passes the gate** before a route sees it. The gate gives the route a `Grant`: the services that the
 * request may call and see.
 *
 * **The gateway is an ordinary caller**, under the name `gateway`. So balancing, retries, deadlines and access lists need
 * no second implementation. It calls users' services only, because the agent and the roles trust every member of the
 * cluster.
 *
 * **Turned down.**
 * - HTTP in each worker: every service would pay its memory, and need a port and tokens of its own.
 * - The gateway inside the agent, like other roles on a small board: its calls would be the agent's, which pass every
 *   access list.
 */
export { GatewayRole } from "./role/mod.ts";
export type { Status } from "./role_api.ts";
