import { expect, test } from "bun:test";
import { detached, type HandlerOptions } from "../../rpc/mod.ts";
import {
  connect,
  failure,
  passDeadlines,
  STRING,
  type TestMethod,
  unary,
  UNKNOWN,
  until,
} from "../../rpc/testing/test_service.ts";
import { WAITING_CALLS_MAX } from "./key_queue.ts";
import { callKeyed, callUnheld, servedKeyed } from "./keyed_calls.ts";
import { currentRun } from "./keyed_run.ts";

type Fn = (...args: unknown[]) => unknown;

function keyed(name: string, fn: (key: string) => unknown, options: HandlerOptions = {}): TestMethod {
  const { fn: served, takeTurn } = servedKeyed(name, fn as Fn, ([key]) => key as string);
  return unary([STRING], UNKNOWN, served, { ...options, takeTurn });
}

function direct(name: string, key: string, fn: () => unknown): Promise<unknown> {
  return callKeyed(name, key, fn, undefined, []) as Promise<unknown>;
}

/** A service whose `hold` keeps its key until `release`, and whose `note` only records that it has run. */
function holding(options?: HandlerOptions) {
  const { promise, resolve: release } = Promise.withResolvers<void>();
  const ran: string[] = [];
  const pair = connect({
    hold: keyed("hold", async (key) => void (ran.push(`hold ${key}`), key === "hot" && await promise), options),
    note: keyed("note", (key) => void ran.push(`note ${key}`)),
  });
  const untilInFlight = (count: number) => until(() => pair.server.stats().inFlight === count);
  return { ...pair, ran, release, untilInFlight };
}

test("the calls of a key run in order across methods, and other keys go on", async () => {
  await using service = holding();
  const { client, ran } = service;
  const calls = [client.call("hold", ["hot"]), client.call("note", ["hot"]), client.call("hold", ["hot"])];
  await client.call("note", ["other"]);
  expect(ran).toEqual(["hold hot", "note other"]);
  service.release();
  await Promise.all(calls);
  expect(ran.slice(2)).toEqual(["note hot", "hold hot"]);
});

test("a waiting call does not run once it is cancelled or late, and the running one keeps the key", async () => {
  await using service = holding();
  const { client, ran } = service;
  const caller = new AbortController();
  const first = failure(client.call("hold", ["hot"], { signal: caller.signal }));
  const cancelled = failure(client.call("note", ["hot"], { signal: caller.signal }));
  const late = failure(client.call("note", ["hot"], { timeoutMs: 9000 }));
  await service.untilInFlight(3);
  caller.abort();
  await service.untilInFlight(1);
  passDeadlines(service.server);
  expect((await Promise.all([first, cancelled, late])).map(({ code }) => code))
    .toEqual(["CANCELLED", "CANCELLED", "DEADLINE_EXCEEDED"]);
  const next = client.call("note", ["hot"]);
  await service.untilInFlight(1);
  expect(ran).toEqual(["hold hot"]);
  service.release();
  await next;
  expect(ran).toEqual(["hold hot", "note hot"]);
});

test("a key's queue is bounded, and takes one place of the method's limit", async () => {
  await using service = holding({ maxConcurrency: 2 });
  const { client } = service;
  const calls = Array.from({ length: 1 + WAITING_CALLS_MAX }, () => client.call("hold", ["hot"]));
  expect(await failure(client.call("hold", ["hot"])))
    .toMatchObject({ code: "RESOURCE_EXHAUSTED", retryable: true, data: { started: false } });
  await client.call("hold", ["other"]);
  service.release();
  await Promise.all(calls);
  expect(service.ran).toHaveLength(2 + WAITING_CALLS_MAX);
});

test("a cycle through another service fails and names itself, and parallel calls of one parent are no cycle", async () => {
  const relay = connect({
    back: unary([STRING], UNKNOWN, (key: string) => Promise.all([1, 2, 3].map(() => rooms.client.call("read", [key])))),
  });
  const rooms: ReturnType<typeof connect> = connect({
    post: keyed("post", (key) => relay.client.call("back", [key])),
    visit: keyed("visit", () => relay.client.call("back", ["b"])),
    read: keyed("read", (key) => new Promise((resolve) => setImmediate(resolve, key))),
  }, { client: { callerService: "relay" } });
  const error = await failure(rooms.client.call("post", ["a"]));
  expect(error.code).toBe("FAILED_PRECONDITION");
  expect(error.message).toContain('post("a") -> relay -> read("a")');
  expect(await rooms.client.call("visit", ["a"])).toEqual(["b", "b", "b"]);
});

test("a direct call that would wait for its own caller fails, unless it is detached", async () => {
  const inner = async () => await Promise.resolve("inner");
  const { message } = await failure(direct("one", "a", () => direct("two", "b", () => direct("three", "a", inner))));
  expect(message).toContain('one("a") -> two("b") -> three("a")');
  let later: Promise<unknown> | undefined;
  await direct("one", "a", () => void (later = detached(() => direct("three", "a", inner))));
  expect(await later).toBe("inner");
});

test("of two calls that each need the other's key, one fails and the other ends", async () => {
  const transfer = (from: string, to: string) =>
    direct("transfer", from, async () => {
      await Promise.resolve();
      return await direct("credit", to, async () => await Promise.resolve(to));
    });
  const [first, second] = [transfer("a", "b"), failure(transfer("b", "a"))];
  expect((await second).message)
    .toContain('transfer("a") -> credit("b"), which waits for transfer("b") -> credit("a")');
  expect(await first).toBe("b");
});

test("a decorator around a keyed method is no cycle", async () => {
  const decorator = (key: unknown) => direct("inner", key as string, () => key);
  const { fn, takeTurn } = servedKeyed("outer", decorator, ([key]) => key as string, true);
  await using pair = connect({ outer: unary([STRING], UNKNOWN, fn, { takeTurn }) });
  expect(await pair.client.call("outer", ["a"])).toBe("a");
});

test("a synchronous direct call returns its value, or throws if the key is taken", async () => {
  expect(direct("count", "a", () => 5) as unknown).toBe(5);
  const held = direct("hold", "a", () => Promise.resolve());
  expect(() => direct("count", "a", () => 5)).toThrow("Declare it async");
  await held;
});

test("a stream knows its key at each step, and does not hold it", async () => {
  async function* keys(): AsyncGenerator<string | undefined> {
    for (;;) yield currentRun()?.key;
  }
  const stream = callUnheld("a", keys, undefined, []) as AsyncGenerator<string>;
  expect((await stream.next()).value).toBe("a");
  expect(direct("count", "a", () => 5) as unknown).toBe(5);
  expect((await stream.next()).value).toBe("a");
  await stream.return(undefined);
});
