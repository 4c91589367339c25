import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { CellError } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { finishSchema } from "../../schema/mod.ts";
import { createClient } from "../client/client.ts";
import { EVENTS_AHEAD_MAX } from "./event_sequencer.ts";
import { markNested } from "../call_conventions/nested_call_error.ts";
import { createServer } from "../server/server.ts";
import { currentCall } from "../server/call_context.ts";

const SCHEMA = finishSchema({
  name: "tally",
  methods: { take: { params: [{ name: "label", type: { kind: "string" } }], result: { kind: "unknown" } } },
  types: {},
});

/** A handler whose events have their first letter as key, and run until the test ends them. */
function tally(maxConcurrency = Infinity, timeoutMs = 30_000, hasKeys = true) {
  const running = new Map<string, PromiseWithResolvers<void>>();
  const stamps: unknown[] = [];
  const fn = async (label: string): Promise<unknown> => {
    running.set(label, Promise.withResolvers());
    if (label.endsWith("watchful")) {
      currentCall()!.signal.addEventListener("abort", () => running.get(label)!.resolve());
    }
    await running.get(label)!.promise.finally(() => running.delete(label));
    stamps.push(currentCall()!.event);
    return Symbol("fits no type");
  };
  const logged: string[] = [];
  const options = { maxConcurrency, timeoutMs, keyOf: (label: unknown) => hasKeys ? (label as string)[0] : undefined };
  const server = createServer({
    schema: SCHEMA,
    handlers: { take: { fn, options } },
    instance: "tally",
    log: ({ message }) => void logged.push(message),
  });
  const connect = async () => {
    const [here, there] = memoryLinks();
    server.accept(there);
    const client = createClient(here);
    await client.isStream("take");
    const deliver = (id: string, options: { signal?: AbortSignal; timeoutMs?: number } = {}) =>
      client.call("take", [id], { ...options, event: { id, attempt: 2, publishedAt: 1_800_000_000_000 } });
    /** The labels that run, after the server has read everything that was sent. */
    const started = async (): Promise<string[]> => (await client.stats(), [...running.keys()]);
    return { client, deliver, started, [Symbol.asyncDispose]: () => client.close() };
  };
  return { connect, logged, stamps, end: (label: string) => running.get(label)! };
}

/** Delivers an event, and disconnects while its handler runs, as an agent that crashes does. */
async function abandon(agent: Awaited<ReturnType<ReturnType<typeof tally>["connect"]>>, id: string): Promise<void> {
  const lost = rejection(agent.deliver(id, { timeoutMs: Infinity }));
  await agent.started();
  await agent.client.close();
  await lost;
}

test("the events of a key run one at a time and in order, beside other keys and ordinary calls", async () => {
  const { connect, stamps, end } = tally();
  await using agent = await connect();
  const calls = [...["a1", "a2", "b1", "a3"].map((id) => agent.deliver(id)), agent.client.call("take", ["a-call"])];
  expect(await agent.started()).toEqual(["a1", "b1", "a-call"]);
  for (const label of ["a1", "b1", "a-call"]) end(label).resolve();
  // Only the ordinary call has a result to encode.
  expect((await rejection(calls[4]!)).code).toBe("INTERNAL");
  expect(await calls[0]).toBeUndefined();
  const stamp = { attempt: 2, publishedAt: 1_800_000_000_000 };
  expect(stamps).toEqual([{ id: "a1", ...stamp }, { id: "b1", ...stamp }, undefined]);
  expect(await agent.started()).toEqual(["a2"]);
  end("a2").reject(new Error("failed"));
  await rejection(calls[1]!);
  expect(await agent.started()).toEqual(["a3"]);
  end("a3").resolve();
  await calls[3];
});

test("a handler keeps its key after its agent has gone, and the log names the events that it holds up", async () => {
  const { connect, logged, end } = tally();
  await abandon(await connect(), "a1");
  await using agent = await connect();
  const patience = new AbortController();
  const late = rejection(agent.deliver("a2", { signal: patience.signal }));
  await agent.started();
  patience.abort();
  await late;
  const again = agent.deliver("a3");
  expect(await agent.started()).toEqual(["a1"]);
  expect(logged).toEqual([expect.stringContaining("the event a2 could not start")]);
  end("a1").resolve();
  expect(await agent.started()).toEqual(["a3"]);
  end("a3").resolve();
  await again;
});

test.each([["key", Infinity, "a2"], ["only place", 1, "b1"]])(
  "an event says that it never started behind an abandoned handler that holds its %s",
  async (_, maxConcurrency, next) => {
    const { connect } = tally(maxConcurrency, 5);
    await abandon(await connect(), "a1");
    await using agent = await connect();
    expect(await rejection(agent.deliver(next, { timeoutMs: Infinity })))
      .toMatchObject({ data: { started: false, stuckMs: expect.any(Number) } });
  },
);

test("a handler that outlasts its timeout is awaited, and its success counts", async () => {
  const { connect, end } = tally(Infinity, 5);
  await using agent = await connect();
  const [slow, failing] = ["a1", "b1"].map((id) => agent.deliver(id, { timeoutMs: Infinity }));
  // This event waits for its key, so its timeout shows that the others' has passed.
  await rejection(agent.deliver("a2", { timeoutMs: Infinity }));
  end("a1").resolve();
  expect(await slow).toBeUndefined();
  end("b1").reject(new CellError("NOT_FOUND", "its connection was cut"));
  expect(await rejection(failing!)).toMatchObject({ code: "DEADLINE_EXCEEDED", data: undefined });
});

test("a handler that returns because of its signal has not succeeded", async () => {
  await using agent = await tally(Infinity, 5).connect();
  expect(await rejection(agent.deliver("watchful", { timeoutMs: Infinity }))).toMatchObject({
    code: "DEADLINE_EXCEEDED",
  });
});

test("the next agent's attempt waits for the one that still runs, and does not repeat its success", async () => {
  const { connect, end, stamps } = tally(Infinity, 30_000, false);
  await abandon(await connect(), "a1");
  const first = end("a1");
  await using agent = await connect();
  const again = agent.deliver("a1");
  await agent.started();
  expect(end("a1")).toBe(first);
  first.resolve();
  await again;
  expect(stamps).toHaveLength(1);
});

test("an event that waits for its key takes no place of maxConcurrency", async () => {
  const { connect } = tally(2);
  await using agent = await connect();
  for (const id of ["a1", "a2", "b1", "c1"]) void rejection(agent.deliver(id));
  expect(await agent.started()).toEqual(["a1", "b1"]);
});

test("a full window refuses the next event as not started, until one is done", async () => {
  const { connect, end } = tally();
  await using agent = await connect();
  const first = agent.deliver("a0");
  for (let count = 1; count < EVENTS_AHEAD_MAX; count++) void rejection(agent.deliver(`a${count}`));
  expect(await rejection(agent.deliver("b1"))).toMatchObject({
    code: "RESOURCE_EXHAUSTED",
    retryable: true,
    data: { started: false },
  });
  end("a0").resolve();
  await first;
  void rejection(agent.deliver("b2"));
  expect(await agent.started()).toEqual(["a1", "b2"]);
});

test.each([
  ["a plain error", new TypeError("fetch failed"), true],
  ["a CellError", new CellError("NOT_FOUND", "no such user"), false],
  ["a retryable CellError", new CellError("ABORTED", "conflict", { retryable: true }), true],
  ["a nested call that has used its retries", markNested(new CellError("UNAVAILABLE", "ledger is down"), true), true],
])("%s tells the agent whether to retry", async (_, thrown, retryable) => {
  const { connect, end } = tally();
  await using agent = await connect();
  const failed = rejection(agent.deliver("a1"));
  await agent.started();
  end("a1").reject(thrown);
  expect(await failed).toMatchObject({ message: thrown.message, retryable });
});
