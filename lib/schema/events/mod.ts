/**
 * Describes the events that a service handles and publishes, its keyed methods and its workflows, as data.
 *
 * The agent routes an event before any instance of its handler runs, and can refuse a deploy before any of its code has
 * run. So the handler options are read from the source (`typescript/`) and stored in the package's manifest. They are
 * not part of any fingerprint: to its callers, a handler is an ordinary method.
 *
 * Turned down: running the code to ask it, which gives a deploy side effects; and options in `cell.toml`, where nothing
 * would check `shardBy` against the type.
 */
export { callKey, type KeyPath, keyPathOf, keyProblem } from "./call_key.ts";
export * from "./keyed_service.ts";
export { cronProblem, nextOccurrenceMs } from "./cron.ts";
export { eventKey, isForHandler, keyRuleOf } from "./event_routing_key.ts";
export { RETRY_MS_MAX, retryDelayMs } from "./retry_delay.ts";
export * from "./service_events.ts";
export { type DecoratorName, decoratorOptions, DECORATORS } from "./decorator_options.ts";
export { eventTypeOf, misfits, shardingProblem } from "./handler_type_compatibility.ts";
export * from "./handler_options.ts";
export { parseServiceEvents, readPeerEvents } from "./parse_events.ts";
export { assertPublishable, KEY_LENGTH_MAX, PAYLOAD_BYTES_MAX } from "./publishable_event.ts";
