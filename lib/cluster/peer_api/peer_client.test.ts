import { expect, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { KIB } from "../../base/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { createClient, createServer, type RpcClient } from "../../rpc/mod.ts";
import { peerClient } from "./peer_client.ts";
import { TUNNEL_WINDOW_BYTES } from "./peer_methods.ts";
import { PEER_ROWS, PEER_SCHEMA } from "./peer_schema.ts";

test("a relay may send a whole tunnel window ahead of the node behind the router", async () => {
  const chunk = new Uint8Array(64 * KIB);
  let sentBytes = 0;
  function* fn(): Generator<Uint8Array, void, void> {
    for (;; sentBytes += chunk.length) yield chunk;
  }
  const [there, here] = memoryLinks();
  const handlers = Object.fromEntries(PEER_ROWS.map(([name]) => [name, { fn }]));
  createServer({ schema: PEER_SCHEMA, handlers, instance: "nucleus" }).accept(there);
  const client = createClient(here, { schema: PEER_SCHEMA, service: "nucleus" });
  await peerClient("bob", () => Promise.resolve(client)).tether(new ReadableStream<Uint8Array>()).next();
  await until(() => sentBytes >= TUNNEL_WINDOW_BYTES, "the window to fill");
  expect(sentBytes).toBe(TUNNEL_WINDOW_BYTES);
  await client.close();
});

test("the timeouts of calls follow a slow path, except that of a lease, and a stream gets none", async () => {
  const timeouts: Record<string, number | undefined> = {};
  const note = (name: string, _: unknown, { timeoutMs }: { timeoutMs?: number }) => void (timeouts[name] = timeoutMs);
  const client = {
    pathRttMs: 20_000,
    call: (...call: Parameters<typeof note>) => Promise.resolve(note(...call)),
    stream: (...call: Parameters<typeof note>) => note(...call) ?? [],
  };
  const agent = peerClient("bob", () => Promise.resolve(client as unknown as RpcClient));
  await Promise.all([agent.probe(), agent.wake("shop"), agent.leaseApp("shop", "", true), agent.lend("item").next()]);
  expect(timeouts).toStrictEqual({ probe: 105_000, wake: 130_000, leaseApp: 5000, lend: undefined });
});
