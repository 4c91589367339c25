import { expect, test } from "bun:test";
import { ClientResponses, type ResponseSource, WAITING_RESPONSES_MAX } from "./client_response.ts";

const TARGET = { isHead: false, onWait: (): void => {}, onBroken: (): void => {} };
const PART = { bytes: Uint8Array.of(1), isLast: false };

test("beyond the limit, the response that has waited longest for its client ends", async () => {
  const responses = new ClientResponses();
  const cancelled: number[] = [];
  const open = async (index: number): Promise<ReadableStreamDefaultReader> => {
    const source: ResponseSource = {
      next: () => new Promise(() => {}),
      finish() {},
      cancel: () => cancelled.push(index),
    };
    return (await responses.of({ ...PART, head: { status: 200, headers: [] } }, source, TARGET)).body!
      .getReader() as never;
  };
  const readers = await Promise.all(Array.from({ length: WAITING_RESPONSES_MAX }, (_, index) => open(index)));
  await readers[0]!.read();
  // The first response now waits for its service.
  void readers[0]!.read();
  await open(-1);
  expect(cancelled).toEqual([]);
  await open(-2);
  expect(cancelled).toEqual([1]);
  await expect(readers[1]!.read()).rejects.toBeUndefined();
});
