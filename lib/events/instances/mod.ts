/**
 * Delivers events to this node's instances. `HandlerConnectionPool` keeps an `InstanceConnection` to each instance that
 * has handlers. The agent calls a handler over it as an ordinary method, so deadlines, draining, metrics and scaling
 * also apply to events. When a connection breaks, its deliveries end immediately. `PoisonEventGuard` keeps one bad
 * event from stopping a service.
 */
export { HandlerConnectionPool, type LocalParty } from "./handler_connection_pool.ts";
export type { InstanceSupervisor } from "./poison_event_guard.ts";
