import type { Publisher } from "cell";
import { publishEvent } from "../lib/service/mod.ts";
import { publisherOf } from "./event_publisher.ts";

/** Declares an event, and returns the function that publishes it. Throws INVALID_ARGUMENT for a name that cannot be. */
export function event<T = unknown>(name: string): Publisher<T> {
  return publisherOf(name, (value, delay) => publishEvent(name, value, delay));
}
