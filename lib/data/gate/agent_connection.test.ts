import { afterEach, expect, jest, spyOn, test } from "bun:test";
import { Notifier } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import { AgentConnection } from "./agent_connection.ts";

eachInHome(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

test("a worker dials an absent agent ever less often, down to four times a second", async () => {
  let pause = Promise.withResolvers<{ readonly ms: number | undefined; end(): void }>();
  using _pauses = spyOn(Notifier.prototype, "after").mockImplementation((_seen, _signal, ms) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    pause.resolve({ ms, end: resolve });
    return promise;
  });
  async function nextPauses(count: number): Promise<(number | undefined)[]> {
    const pausesMs = [];
    while (pausesMs.length < count) {
      const { ms, end } = await pause.promise;
      pause = Promise.withResolvers();
      pausesMs.push(ms);
      end();
    }
    return pausesMs;
  }
  void new AgentConnection("notes").connect();
  expect(await nextPauses(6)).toEqual([20, 40, 80, 160, 250, 250]);
  // The connection never gives up, so the test leaves it in a pause that does not end.
  await pause.promise;
});
