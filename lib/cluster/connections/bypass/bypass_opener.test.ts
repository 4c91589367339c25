import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { setImmediate as settle } from "node:timers/promises";
import { SECOND } from "../../../base/mod.ts";
import { BUSY_BYTES, BypassOpener } from "./bypass_opener.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test.each([
  { bytesPerSecond: BUSY_BYTES / 8, expected: 0 },
  { bytesPerSecond: BUSY_BYTES, expected: 3 },
])("only a busy tunnel dials a bypass, and less often after each failure: %j", async ({ bytesPerSecond, expected }) => {
  const logged: string[] = [];
  const { tunnel } = new BypassOpener(() => Promise.reject(new Error("refused")), (line) => logged.push(line));
  async function* incoming(): AsyncGenerator<Uint8Array, void, void> {
    for (let second = 0; second < 12; second++) {
      yield new Uint8Array(bytesPerSecond);
      await settle();
      jest.advanceTimersByTime(SECOND);
    }
  }
  expect(await Array.fromAsync(tunnel.run(incoming, new ReadableStream()), ({ length }) => length)).toHaveLength(12);
  expect(logged).toEqual(Array(expected).fill(expect.stringContaining("refused")));
});
