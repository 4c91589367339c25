import { afterEach, expect, test } from "bun:test";
import { SECOND } from "../base/mod.ts";
import { KEPT_BYTES_MAX, KEPT_MS, KEPT_STEPS_MIN } from "./paused_executions.ts";
import { sleep, step, TestService, wait } from "./testing/test_service.ts";
import { VALUE_LENGTH_MAX } from "./values.ts";

let service: TestService;
afterEach(() => service[Symbol.dispose]());

/** Serves a long run that then adds up three signals. Returns the key of each execution that has begun. */
function serveVotes(result = ""): string[] {
  const begun: string[] = [];
  service = new TestService(async (key: string) => {
    begun.push(key);
    for (let round = 0; round < KEPT_STEPS_MIN; round++) await step(`step ${round}`, () => result);
    return Number(await wait("vote")) + Number(await wait("vote")) + Number(await wait("vote"));
  });
  return begun;
}

async function vote(key: string, value: number): Promise<void> {
  await service.advance(0);
  await service.send(key, "vote", value);
  await service.advance(0);
}

test("a loop with sleeps is replayed only while it is short", async () => {
  let executions = 0;
  service = new TestService(async () => {
    executions++;
    for (let round = 0; round < 4 * KEPT_STEPS_MIN; round++) await sleep(`round ${round}`, SECOND);
    return Date.now();
  });
  const endMs = Date.now() + 4 * KEPT_STEPS_MIN * SECOND;
  await service.start("a");
  await service.advance(endMs - Date.now());
  expect([await service.result("a"), executions]).toEqual([endMs, KEPT_STEPS_MIN]);
});

test("a long run goes on at a signal, and is replayed after a long wait", async () => {
  const begun = serveVotes();
  await service.start("a");
  await vote("a", 1);
  expect([await service.state("a"), service.engine.running, begun]).toEqual(["waiting", 0, ["a"]]);
  await service.advance(KEPT_MS);
  await vote("a", 2);
  await vote("a", 4);
  expect([await service.result("a"), begun]).toEqual([7, ["a", "a"]]);
});

test("a long run that was cancelled and retried is replayed", async () => {
  const begun = serveVotes();
  await service.start("a");
  await vote("a", 1);
  await service.operator.cancelRuns({ key: "a" });
  await service.operator.retryRuns({ key: "a" });
  await vote("a", 2);
  await vote("a", 4);
  expect([await service.result("a"), begun]).toEqual([7, ["a", "a"]]);
});

test("a run that finds no room among the paused executions is replayed", async () => {
  const length = Math.min(VALUE_LENGTH_MAX / 2, Math.ceil(KEPT_BYTES_MAX / KEPT_STEPS_MIN));
  const keys = Array.from(
    { length: Math.ceil(KEPT_BYTES_MAX / KEPT_STEPS_MIN / length) + 1 },
    (_, index) => `${index}`,
  );
  const begun = serveVotes("x".repeat(length));
  for (const key of keys) {
    await service.start(key);
    await service.advance(0);
  }
  await vote(keys.at(-1)!, 1);
  await vote(keys[0]!, 1);
  expect(begun).toEqual([...keys, keys.at(-1)!]);
});
