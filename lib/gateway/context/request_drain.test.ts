import { expect, test } from "bun:test";
import { HOUR, SECOND } from "../../base/mod.ts";
import { settled } from "../../base/testing/mod.ts";
import type { Hello } from "../../rpc/mod.ts";
import { RequestDrain } from "./request_drain.ts";

function helloWith(drainTimeoutMs: unknown): Promise<Hello> {
  const hello: Partial<Hello> = { routing: { drainTimeoutMs } };
  return Promise.resolve(hello as Hello);
}

/** Returns a function that moves the clock, and lists the services that are cancelled then, and "over". */
function drainOf(services: Record<string, () => Promise<Hello>>): (atMs: number) => Promise<string[]> {
  let nowMs = 0;
  const events: string[] = [];
  const drain = new RequestDrain(() => nowMs);
  const busy = Object.entries(services).map(([name, hello]) => ({
    client: { hello },
    cancel: () => events.push(name),
  }));
  drain.review(busy);
  return async (atMs) => {
    await settled();
    nowMs = atMs;
    drain.review(busy);
    return [...events.splice(0), ...drain.isOver ? ["over"] : []];
  };
}

test("each service's requests get its own drain_timeout, within the default and the maximum", async () => {
  const at = drainOf({
    short: () => helloWith(SECOND),
    broken: () => helloWith("long"),
    absent: () => Promise.reject(new Error("no instance")),
    slow: () => helloWith(45 * SECOND),
    endless: () => helloWith(Infinity),
  });
  expect(await at(7 * SECOND)).toEqual([]);
  expect(await at(44 * SECOND)).toEqual(["short", "broken", "absent"]);
  expect(await at(45 * SECOND)).toEqual(["short", "broken", "absent", "slow"]);
  expect((await at(HOUR + SECOND)).slice(-2)).toEqual(["endless", "over"]);
});

test("the wait for an instance does not count", async () => {
  const { promise, resolve } = Promise.withResolvers<Hello>();
  const at = drainOf({ orders: () => promise });
  expect(await at(20 * SECOND)).toEqual([]);
  resolve(helloWith(undefined));
  expect(await at(27 * SECOND)).toEqual([]);
  expect(await at(29 * SECOND)).toEqual(["orders", "over"]);
});
