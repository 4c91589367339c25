import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { CellError, MIB } from "../../base/mod.ts";
import { type Link, QUEUE_HIGH_BYTES } from "../../net/mod.ts";
import { DEFAULT_LIMITS } from "../../rpc/mod.ts";
import { RawPeer } from "../../rpc/testing/raw_peer.ts";
import {
  collect,
  connect,
  NUMBER,
  numbers,
  streaming,
  streamOf,
  unary,
  until,
} from "../../rpc/testing/test_service.ts";
import { Kind } from "../../net/wire/mod.ts";
import { BridgedConnection } from "./bridged_connection.ts";

const GENE = "0011223344556677";

/** A client and an instance that speak frame by frame, with a bridge between them. */
function bridged({ stopping, clientReads }: { stopping?: Promise<CellError>; clientReads?: boolean } = {}) {
  const [clientEnd, toClient] = memoryLinks();
  const [toInstance, instanceEnd] = memoryLinks();
  const connection = new BridgedConnection(toClient, Object.assign(toInstance, { stopping }) as Link);
  return { connection, toClient, client: new RawPeer(clientEnd, clientReads), instance: new RawPeer(instanceEnd) };
}

test("calls and streams in both directions pass a bridge, far beyond their first credit", async () => {
  const [clientEnd, toClient] = memoryLinks();
  const [toInstance, instanceEnd] = memoryLinks();
  const connection = new BridgedConnection(toClient, toInstance);
  const doubled = streaming([streamOf(NUMBER)], NUMBER, async function* (items: AsyncIterable<number>) {
    for await (const item of items) yield 2 * item;
  });
  const { client } = connect({ doubled }, { links: [instanceEnd, clientEnd] });
  const items = await collect(client.stream("doubled", [numbers(30_000)]));
  expect([items.length, items.at(-1)]).toEqual([30_000, 59_998]);
  await client.close();
  await connection.closed;
});

test("over TLS the bridge answers a ping for a client that is busy", async () => {
  const [, toClient] = memoryLinks();
  const [toInstance, instanceEnd] = memoryLinks();
  new BridgedConnection(toClient, Object.assign(toInstance, { readTcpState: () => undefined }));
  const instance = new RawPeer(instanceEnd);
  instance.send(Kind.ping, { callId: 7 });
  await instance.frame(Kind.pong, 7);
});

test("a lost instance ends the client's connection with a goaway that names the newest request passed on", async () => {
  const { client, instance } = bridged();
  client.request(6, 0, GENE, []);
  client.request(5, 0, GENE, []);
  await instance.frame(Kind.request, 5);
  instance.link.destroy();
  await client.frame(Kind.goaway, 6);
  expect(await client.goaway()).toMatchObject({ reason: "draining" });
  await until(() => client.closed);
});

test("a connection that drains closes when its last call is answered or cancelled", async () => {
  const { connection, client, instance } = bridged();
  for (const callId of [1, 2]) client.request(callId, 0, GENE, []);
  await instance.frame(Kind.request, 2);
  connection.drain("going down");
  expect(await client.goaway()).toEqual({ reason: "draining", message: "going down" });
  client.send(Kind.cancel, { callId: 1 });
  await instance.frame(Kind.cancel, 1);
  instance.send(Kind.response, { callId: 2 });
  await client.frame(Kind.response, 2);
  await until(() => client.closed && instance.closed);
});

test("when the relay stops, calls in flight finish and later ones are refused as not started", async () => {
  const { promise: stopping, resolve: stop } = Promise.withResolvers<CellError>();
  const { client, instance } = bridged({ stopping });
  client.request(1, 0, GENE, []);
  await instance.frame(Kind.request, 1);
  stop(new CellError("UNAVAILABLE", "the agent is replaced"));
  await client.frame(Kind.goaway, 1);
  client.request(2, 0, GENE, []);
  expect(await client.error(2)).toMatchObject({ code: "UNAVAILABLE", data: { started: false } });
  instance.send(Kind.response, { callId: 1, payload: Uint8Array.of(7) });
  expect(await client.result(1)).toBe(7);
  expect(instance.frames.map(({ callId }) => callId)).toEqual([1]);
});

test("a message beyond the limit ends its call on both sides, and the connection goes on", async () => {
  const { client, instance } = bridged();
  const payload = new Uint8Array(DEFAULT_LIMITS.messageBytesMax + 1);
  client.send(Kind.request, { callId: 1, payload });
  expect(await client.error(1)).toMatchObject({ code: "RESOURCE_EXHAUSTED", data: { started: false } });
  client.request(2, 0, GENE, []);
  await instance.frame(Kind.request, 2);
  instance.send(Kind.item, { callId: 2, payload });
  expect((await client.error(2)).data).toEqual({ limit: "messageBytesMax", messageBytesMax: payload.length - 1 });
  await instance.frame(Kind.cancel, 2);
});

test("a client that does not read stops the instance instead of filling the bridge", async () => {
  const { client, instance, toClient } = bridged({ clientReads: false });
  for (let callId = 1; callId <= 8; callId++) instance.send(Kind.response, { callId, payload: new Uint8Array(MIB) });
  await until(() => !toClient.writable);
  client.request(9, 0, GENE, []);
  await instance.frame(Kind.request, 9);
  expect(toClient.queuedBytes).toBeLessThan(QUEUE_HIGH_BYTES + 2 * MIB);
  expect(instance.link.queuedBytes).toBeGreaterThan(4 * MIB);
  client.link.resume();
  await client.frame(Kind.response, 8);
});

test("an instance in doubt is kept when it answers the ping, and given up when it does not", async () => {
  const { connection, client, instance } = bridged();
  connection.doubt(60_000);
  const { low, high } = await instance.frame(Kind.ping, 0);
  instance.send(Kind.pong, { callId: 0, gene: { low, high } });
  instance.send(Kind.response, { callId: 1, payload: Uint8Array.of(7) });
  await client.result(1);
  expect(client.frames).toHaveLength(1);
  connection.doubt(1);
  expect((await client.goaway()).message).toContain("no sign of life for 1 ms");
  await connection.closed;
});

test("bytes that are no frames end both connections", async () => {
  const { client, instance } = bridged();
  client.send(99);
  expect(await client.goaway()).toMatchObject({ reason: "protocol" });
  await until(() => client.closed && instance.closed);
});

test("a client learns which node the bridge has lost", async () => {
  const [clientEnd, toClient] = memoryLinks();
  const [toInstance, instanceEnd] = memoryLinks();
  new BridgedConnection(toClient, Object.assign(toInstance, { peer: { kind: "instance", nodeName: "attic" } }));
  const cut = unary([], NUMBER, () => {
    toInstance.destroy(new CellError("UNAVAILABLE", "the connection is lost: the peer ended it"));
    return 0;
  });
  const { client } = connect({ cut }, { links: [instanceEnd, clientEnd] });
  await expect(client.call("cut", [])).rejects.toThrow("the connection to node attic was lost: the peer ended it");
});
