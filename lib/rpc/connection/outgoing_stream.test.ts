import { describe, expect, test } from "bun:test";
import { STREAM_WINDOW_BYTES } from "../call_conventions/mod.ts";
import { polledLinks } from "../testing/polled_links.ts";
import { OutgoingStream, type StreamSource } from "./outgoing_stream.ts";

const KINDS: [string, (generator: AsyncGenerator<number>) => StreamSource][] = [
  ["a generator", (generator) => generator],
  ["another iterator", (generator) => ({
    [Symbol.asyncIterator]: () => ({ next: () => generator.next(), return: () => generator.return(undefined) }),
  })],
];

describe.each(KINDS)("a stream of %s whose cleanup hangs", (_, wrap) => {
  function start(sendItem: () => number) {
    const cleanup = Promise.withResolvers<void>();
    const made = [] as number[];
    async function* numbers(): AsyncGenerator<number> {
      try {
        for (;;) yield made.push(made.length);
      } finally {
        cleanup.resolve();
        await new Promise(() => {});
      }
    }
    const stream = new OutgoingStream({ link: polledLinks()[0], whenWritable() {}, sendItem });
    return { stream, made, cleanupBegun: cleanup.promise, outcome: stream.run(wrap(numbers())) };
  }

  test("asks for no item without credit, and ends when it is stopped", async () => {
    const { stream, made, cleanupBegun, outcome } = start(() => {
      setImmediate(() => stream.stop());
      return STREAM_WINDOW_BYTES / 2;
    });
    expect(await outcome).toBe(false);
    await cleanupBegun;
    expect(made).toEqual([0, 1]);
  });

  test("reports an item that cannot be sent", async () => {
    const mismatch = new Error("no number");
    const { cleanupBegun, outcome } = start(() => {
      throw mismatch;
    });
    expect(await outcome.catch((error: unknown) => error)).toBe(mismatch);
    await cleanupBegun;
  });
});
