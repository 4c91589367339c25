/**
 * The side of events that runs in a user's process. It checks a value and hands it to the node agent. Under `cell run`,
 * it also tells the agent which events the file declares. The agent stores and delivers (`lib/events`).
 *
 * **The publisher checks, the agent does not.** An event that the source declares as `event<T>("name")` is encoded by the
 * codec of T, and T was compared with every handler at deploy. A shell, Node or an untyped call has no T. Its value is checked
 * against the types that the cluster knows (`known_event_types.ts`).
 *
 * **The publisher makes the id**, so a call that is repeated after a lost answer stores the event once.
 */
export {
  type DeclaredEvents,
  eventIncompatibilities,
  handlerIncompatibilities,
  incompatibilitiesOfReleases,
} from "./event_compatibility.ts";
export { publishError } from "./event_outbox.ts";
export { assertEventName, EventPublisher, newEventId, PUBLISHING } from "./event_publisher.ts";
export { type KnownEvent, type Party, readParties } from "./known_event_types.ts";
export { registerEvents, warnOfIncompatibleEvents } from "./register_events.ts";
export { publishEvent, sendEventsThrough } from "./publish_event.ts";
export { type Delay, DELAY_MS_MAX, delayOf } from "./event_delay.ts";
