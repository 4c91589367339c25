import { afterEach, expect, jest, test } from "bun:test";
import type { QuicEndpoint } from "./runtime_bindings.ts";
import { CHECK_MS, FURTHER_CHECKS, SharedSocketUnblocker } from "./shared_socket_unblocker.ts";

afterEach(() => void jest.useRealTimers());

/** A socket whose counts a test sets, and how often it was told to send what it holds back. */
function watched() {
  jest.useFakeTimers();
  const stats = { packetsSent: 0n };
  const endpoint = { stats, destroyed: false } as Partial<QuicEndpoint> as QuicEndpoint;
  const found = { stats, asked: 0, isRefused: false };
  const watch = SharedSocketUnblocker.of(endpoint, () => {
    found.asked++;
    return Promise.resolve(found.isRefused);
  });
  return Object.assign(found, { watch });
}

/** Lets time pass, and what is waited for happen. */
async function pass(checks: number): Promise<void> {
  for (let check = 0; check < checks; check++) {
    jest.advanceTimersByTime(CHECK_MS);
    for (let turn = 0; turn < 3; turn++) await Promise.resolve();
  }
}

test("a socket is left alone while what a connection has to send leaves, and is not looked at any more then", async () => {
  const found = watched();
  for (let packet = 1; packet <= 5; packet++) {
    found.watch.onSend();
    found.stats.packetsSent++;
    await pass(1);
    expect(jest.getTimerCount()).toBe(0);
  }
  expect(found.asked).toBe(0);
});

test("when nothing leaves, what is held back is sent, until something has left", async () => {
  const found = watched();
  found.watch.onSend();
  await pass(1);
  expect(found.asked).toBe(0);
  await pass(2);
  expect(found.asked).toBe(2);
  found.stats.packetsSent++;
  await pass(5);
  expect([found.asked, jest.getTimerCount()]).toEqual([2, 0]);
});

test("after a refused packet it is looked for further ones for a while", async () => {
  const found = watched();
  found.isRefused = true;
  found.watch.onSend();
  await pass(2);
  expect(found.asked).toBe(1);
  found.isRefused = false;
  found.stats.packetsSent++;
  await pass(2 * FURTHER_CHECKS);
  expect([found.asked, jest.getTimerCount()]).toEqual([1 + FURTHER_CHECKS, 0]);
});
