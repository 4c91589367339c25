import { expect, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { CellError, MINUTE } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { createClient, currentCall, ownRefusal, type RpcClient } from "../../rpc/mod.ts";
import { FLEET_SCHEMA, TestFleet } from "../../rpc/routing/testing/test_fleet.ts";
import { canaryFor, CanaryProxy } from "./canary_proxy.ts";

async function proxyTo(fleet: TestFleet): Promise<{ proxy: CanaryProxy; client: RpcClient; served: Promise<void> }> {
  const proxy = new CanaryProxy(FLEET_SCHEMA, await fleet.connect());
  const [here, there] = memoryLinks();
  return { proxy, served: proxy.serve(there), client: createClient(here, { service: "s" }) };
}

test("the calls of one connection are split by the canary's share", async () => {
  await using fleet = new TestFleet();
  fleet.start(1);
  const [canary] = fleet.start(1, { release: 2, advice: { canary: { share: 0.25, replaces: [1] } } });
  const { client } = await proxyTo(fleet);
  for (let round = 0; round < 50; round++) {
    await client.call("once", []);
    await Array.fromAsync(client.stream("items", []));
  }
  expect(canary!.inputs.length).toBe(25);
});

test("the instance gets a deadline beyond the default", async () => {
  await using fleet = new TestFleet();
  fleet.start(1, { answer: () => currentCall()!.remainingMs() });
  const { client } = await proxyTo(fleet);
  expect(await client.call("once", [], { timeoutMs: 10 * MINUTE })).toBeGreaterThan(5 * MINUTE);
});

test("the client learns that a refused call has not started", async () => {
  await using fleet = new TestFleet();
  fleet.start(1, { answer: () => Promise.reject(ownRefusal(new CellError("PERMISSION_DENIED", "no"))) });
  const { client } = await proxyTo(fleet);
  expect(await rejection(client.call("once", []))).toMatchObject({
    code: "PERMISSION_DENIED",
    data: { started: false },
  });
});

test("a call in flight outlasts the end of the canary", async () => {
  await using fleet = new TestFleet();
  const answer = Promise.withResolvers<string>();
  fleet.start(1, { answer: () => answer.promise });
  const { proxy, client, served } = await proxyTo(fleet);
  const call = client.call("once", []);
  await until(() => fleet.executions === 1, "the call");
  const closed = proxy.close();
  await until(() => client.draining, "the goaway");
  answer.resolve("late");
  expect(await call).toBe("late");
  await Promise.all([closed, served]);
});

test("the clients of an old species take no part in a canary", () => {
  const canary = { share: 0.05, species: "c", replaces: "b", release: 3, replacedRelease: 2, node: "ann" };
  const kept = { species: ["c", "a", "b"], newest: ["c", "b"], canary };
  expect(["a", "b", "c", undefined].map((species) => canaryFor(kept, species))).toEqual([
    undefined,
    canary,
    canary,
    canary,
  ]);
});
