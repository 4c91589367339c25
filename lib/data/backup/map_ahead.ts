/** The number of concurrent requests, which hides the storage's latency. Each holds an object of up to 2.5 MiB. */
const AHEAD_MAX = 4;

/** Yields the results of `work` in the order of `items`, processing a few items concurrently. */
export async function* mapAhead<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  work: (item: T) => Promise<R>,
): AsyncGenerator<R> {
  const running: Promise<R>[] = [];
  for await (const item of items) {
    running.push(work(item));
    // A failure is thrown only when its result is next in order.
    running.at(-1)!.catch(() => {});
    if (running.length === AHEAD_MAX) yield await running.shift()!;
  }
  for (const result of running) yield await result;
}
