import { expect, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { Notifier } from "../../base/mod.ts";
import { claimName, NUCLEUS } from "../../host/home/mod.ts";
import { currentCall, DEFAULT_LIMITS } from "../../rpc/mod.ts";
import { finishSchema } from "../../schema/mod.ts";
import { PROCESS_SCHEMA } from "../agent_api/mod.ts";
import { serve } from "../server/serve.ts";
import { TestHome } from "../testing/mod.ts";
import { type AgentStream, LocalAgent } from "./local_agent_client.ts";

/** An agent that knows no instances. It notes the services that are watched. */
async function serveAgent(home: TestHome): Promise<{ connections(): number; watched: Set<string> }> {
  const watched = new Set<string>();
  async function* watch(service: string): AsyncGenerator<never[]> {
    const { signal } = currentCall()!;
    watched.add(service);
    signal.addEventListener("abort", () => watched.delete(service));
    yield [];
    await new Notifier().after(0, signal);
  }
  const { methods, types } = PROCESS_SCHEMA;
  const schema = finishSchema({
    name: NUCLEUS,
    methods: { services: methods["services"]!, watch: methods["watch"]! },
    types,
  });
  const agent = await serve(
    schema,
    { services: { fn: () => [] }, watch: { fn: watch } },
    await claimName(NUCLEUS),
    () => {},
  );
  home.defer(() => agent.drain(0));
  return { connections: () => agent.stats().connections, watched };
}

/** Starts to read the stream until it is closed. */
function read(stream: AgentStream<unknown>): AgentStream<unknown> {
  Array.fromAsync(stream).catch(() => {});
  return stream;
}

test("first calls that begin together share one connection", async () => {
  await using home = new TestHome();
  const { connections } = await serveAgent(home);
  const agent = new LocalAgent();
  await Promise.all([agent.services(), agent.services(), agent.services()]);
  expect(connections()).toBe(1);
});

test("a call connects again after the agent was absent", async () => {
  await using home = new TestHome();
  const agent = new LocalAgent();
  await expect(agent.services()).rejects.toThrow("does not run here");
  await serveAgent(home);
  expect(await agent.services()).toEqual([]);
});

test("streams share one connection, and closing one leaves the others open", async () => {
  await using home = new TestHome();
  const { connections, watched } = await serveAgent(home);
  const agent = new LocalAgent();
  const web = read(agent.watch("web"));
  const orders = read(agent.watch("orders"));
  await until(() => watched.size === 2, "both streams");
  web.close();
  await until(() => !watched.has("web"), "the end of the first stream");
  expect([...watched]).toEqual(["orders"]);
  orders.close();
  expect(connections()).toBe(1);
});

test("no stream waits for room on a full connection", async () => {
  await using home = new TestHome();
  const { connections, watched } = await serveAgent(home);
  const agent = new LocalAgent();
  const length = DEFAULT_LIMITS.connectionCallsMax + 1;
  const streams = Array.from({ length }, (_, index) => read(agent.watch(`service-${index}`)));
  await until(() => watched.size === length, "all streams");
  for (const stream of streams) stream.close();
  expect(connections()).toBe(3);
});
