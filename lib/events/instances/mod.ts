/**
 * Delivers events to the instances of this node. `HandlerConnectionPool` keeps an `InstanceConnection` to each instance that
 * has handlers. On it the agent calls the method like any caller, so deadlines, draining, metrics and scaling hold for
 * events, too. A broken connection is an outcome at once. `PoisonEventGuard` keeps one bad event from stopping a service.
 */
export { HandlerConnectionPool, type LocalParty } from "./handler_connection_pool.ts";
export type { InstanceSupervisor } from "./poison_event_guard.ts";
