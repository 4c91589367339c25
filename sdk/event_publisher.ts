import type { LaterOptions, Publisher } from "cell";
import { assertEventName, type Delay, delayOf } from "../lib/service/mod.ts";

/** The function that `event(name)` returns, in the binary and in the npm package. */
export function publisherOf<T>(
  name: string,
  publish: (value: unknown, delay?: Delay) => Promise<{ id: string; handlers: readonly string[] }>,
): Publisher<T> {
  assertEventName(name);
  const send = async (value: T, delay?: Delay) => {
    const { id, handlers } = await publish(value, delay);
    return { id, handlers: handlers.length };
  };
  const later = async (value: T, options: LaterOptions) => await send(value, delayOf(name, options));
  return Object.assign((value: T) => send(value), { event: name, later });
}
