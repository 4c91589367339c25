import { Notifier } from "./notifier.ts";

/**
 * Runs `work`, yields the events that it emits in their order, and then throws its error, if any. An event counts as
 * handled when the consumer asks for the next one.
 *
 * If the consumer stops early, the work is abandoned at the next event that it awaits, like an interrupted command.
 */
export async function* eventsOf<Event>(
  work: (emit: (event: Event) => Promise<void>) => Promise<void>,
): AsyncGenerator<Event, void, void> {
  const waiting: { event: Event; markHandled(): void }[] = [];
  const changed = new Notifier();
  let hasEnded = false;
  const result = work((event) =>
    new Promise<void>((markHandled) => {
      waiting.push({ event, markHandled });
      changed.notify();
    })
  );
  const end = (): void => {
    hasEnded = true;
    changed.notify();
  };
  result.then(end, end);
  while (waiting.length > 0 || !hasEnded) {
    const next = waiting.shift();
    if (next === undefined) await changed.after(changed.count);
    else {
      yield next.event;
      next.markHandled();
    }
  }
  await result;
}
