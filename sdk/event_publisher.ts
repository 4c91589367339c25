import type { Publisher } from "cell";
import { assertEventName } from "../lib/service/mod.ts";

/** The function that `event(name)` returns, in the binary and in the npm package. */
export function publisherOf<T>(
  name: string,
  publish: (value: unknown) => Promise<{ id: string; handlers: readonly string[] }>,
): Publisher<T> {
  assertEventName(name);
  const publisher = async (value: T) => {
    const { id, handlers } = await publish(value);
    return { id, handlers: handlers.length };
  };
  return Object.assign(publisher, { event: name });
}
