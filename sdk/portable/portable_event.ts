import type { Publisher } from "cell";
import type { EventMock } from "cell/test";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import { assertEventName, EventPublisher, newEventId, openPortably, PUBLISHING } from "../../lib/service/mod.ts";
import { UsedNames } from "./misspelt_mock.ts";
import { whenDue } from "./mock_clock.ts";
import { publisherOf } from "../event_publisher.ts";

/** By event, the lists of its mocks; the last one takes it. */
const mocks = new Map<string, unknown[][]>();
const usedEvents = new UsedNames(mocks);
let publisher: EventPublisher | undefined;

/** Declares an event. Its type is not known here, so values are checked against the types that the cluster knows. */
export function event<T = unknown>(name: string): Publisher<T> {
  usedEvents.add(name);
  return publisherOf(name, async (value, delay) => {
    const mocked = mocks.get(name)?.at(-1);
    if (mocked !== undefined) {
      const copy = structuredClone(value);
      const action = () => mocked.push(copy);
      if (delay === undefined) action();
      else whenDue({ atMs: delay.dueAtMs, key: delay.key === null ? undefined : `${name} ${delay.key}`, action });
      return { id: newEventId(), handlers: [] };
    }
    usedEvents.assertNotMisspelt(name, `publishing ${name}`);
    publisher ??= new EventPublisher(openPortably(NUCLEUS, PUBLISHING));
    return await publisher.publish(name, value, delay);
  });
}

/** Keeps the events of a name from the agent and lists them, until the result is restored. */
export function mockEvent<T = unknown>(event: string | Publisher<T>): EventMock<T> {
  const name = typeof event === "function" ? event.event : event;
  assertEventName(name);
  const published: T[] = [];
  mocks.set(name, [...mocks.get(name) ?? [], published]);
  const restore = (): void => void mocks.set(name, mocks.get(name)!.filter((other) => other !== published));
  return { published, restore, [Symbol.dispose]: restore };
}
